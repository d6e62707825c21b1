package cli

// Exactly returns a check that a command received n arguments. Its error shows good as an example
// of a valid command line. Command is *cobra.Command.
func Exactly[Command interface{ CommandPath() string }](n int, name, good string) func(Command, []string) error {
	return func(cmd Command, args []string) error {
		if len(args) == n {
			return nil
		}
		return Usagef(cmd.CommandPath()+" --help", "%s: %d given, %d expected, e.g. %s", name, len(args), n, good)
	}
}
