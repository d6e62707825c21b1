package nodeconfig

// The desk is the operator's dashboard as a service for the ward's staff. The files in deploy/systemd repeat these names.
const (
	DeskGroup       = "statnet-desk"              // its members may open the desk
	DeskAddressFile = "/run/statnet-desk/address" // the desk's one-time address, and all that the group can read
	DeskRoot        = "desk-root"                 // in a ward's folder: the root directory of the service
)
