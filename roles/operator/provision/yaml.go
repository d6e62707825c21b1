package provision

import (
	"bytes"
	"encoding"
	"fmt"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"text/template"
	"time"

	"github.com/goccy/go-yaml"

	"statnet/config"
)

// clusterYAML renders cluster.yaml. The files are formatted here rather than by a YAML encoder
// because administrators read them: one line per node, and a comment where a value is likely to
// change. readBack and checkNode verify that they parse to the intended values.

func clusterYAML(c *config.Cluster, now time.Time) []byte {
	promise := fmt.Sprintf("Up to %d of %d verifiers may be Byzantine; a checkpoint needs %d signatures.", c.F(), c.N(), c.Q())
	switch c.Mode() {
	case config.ModeNotLive:
		promise += " Queries stop if one verifier is offline."
	case config.ModeCrashOnly:
		promise = config.CrashOnlyWarning
	}
	return renderDocument(fmt.Sprintf(`# cluster.yaml of %s, written by statnet init on %s.
# This file must be identical on every node. Its SHA-256 is in the ledger's first
# record, so editing it afterwards describes a different cluster.
# "statnet help config" explains every key.
`, c.Name, now.Format(time.DateOnly)), c, map[string]string{
		"ledger":          promise,
		"opening":         fmt.Sprintf("Threshold decryption needs %d of %d servers; fewer learn nothing.", c.Decryption.Threshold, len(c.Servers)),
		"proofs":          "The keys of the zero-knowledge proofs that every record about heartbeats carries.",
		"servers":         "The first server is the coordinator.",
		"shared_computer": "These nodes share one computer, whose administrator has all their keys.",
		"approvals":       "The number of signatures needed to change the roster (operators) and the policy (officers).",
		"policy":          "The access policy. A query is refused unless a rule allows it.",
	})
}

func wardYAML(w *config.Ward, now time.Time) []byte {
	return renderDocument(fmt.Sprintf(`# ward.yaml of %s, written by statnet init on %s. "statnet init -f ward.yaml DIR"
# creates a cluster like this one, with new keys. Editing this file does not affect
# an existing cluster. "statnet help config" explains every key.
`, w.Name, now.Format(time.DateOnly)), w, map[string]string{
		"servers":   "The first server is the coordinator.",
		"operators": "Certificates are issued on the first operator's machine.",
		"policy":    "The access policy. A query is refused unless a rule allows it.",
	})
}

// renderDocument renders a configuration with the given comments before their keys.
func renderDocument(head string, of any, comments map[string]string) []byte {
	out := bytes.NewBufferString(head)
	writeBlock(out, "", reflect.ValueOf(of).Elem(), comments)
	return out.Bytes()
}

// maxLine is the longest list element that is written on one line.
const maxLine = 150

// writeBlock writes one line for each key, and for each element of a list of mappings.
func writeBlock(out *bytes.Buffer, indent string, of reflect.Value, comments map[string]string) {
	keys, values := entries(of)
	for i, key := range keys {
		v := values[i]
		list := v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct && v.Len() > 0
		if comments[key] != "" {
			fmt.Fprintf(out, "\n# %s\n", comments[key])
		} else if list && indent == "" {
			out.WriteByte('\n')
		}
		if !list {
			fmt.Fprintf(out, "%s%s: %s\n", indent, key, formatLine(v))
			continue
		}
		fmt.Fprintf(out, "%s%s:\n", indent, key)
		for j := range v.Len() {
			text := formatLine(v.Index(j)) + "\n"
			if len(text) > maxLine {
				var below bytes.Buffer
				writeBlock(&below, indent+"    ", v.Index(j), nil)
				text = below.String()[len(indent)+4:]
			}
			out.WriteString(indent + "  - " + text)
		}
	}
}

// entries returns the required and the non-zero keys of a mapping, and paired for every Bluetooth patch.
// It omits a node's host, which its addresses already contain.
func entries(of reflect.Value) (keys []string, values []reflect.Value) {
	isWard := of.Type() == reflect.TypeFor[config.Ward]()
	patch, _ := reflect.TypeAssert[config.Patch](of)
	for i := range of.NumField() {
		tag, v := of.Type().Field(i).Tag, of.Field(i)
		key := tag.Get("yaml")
		isRequired := tag.Get("required") == "true" || key == "paired" && patch.Radio()
		if key != "-" && (key != "host" || isWard) && (isRequired || !v.IsZero()) {
			keys, values = append(keys, key), append(values, v)
		}
	}
	return keys, values
}

// formatLine formats a value in flow style: {id: s1, address: "s1.home.lan:7000"}.
func formatLine(v reflect.Value) string {
	if m, ok := v.Interface().(encoding.TextMarshaler); ok {
		text, _ := m.MarshalText() // a failure shows up when the file is read back
		return string(text)
	}
	var parts []string
	switch v.Kind() {
	case reflect.String:
		return quote(v.String())
	case reflect.Slice:
		for i := range v.Len() {
			parts = append(parts, formatLine(v.Index(i)))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case reflect.Struct:
		keys, values := entries(v)
		for i, key := range keys {
			parts = append(parts, key+": "+formatLine(values[i]))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	}
	return fmt.Sprint(v.Interface())
}

var nodeTemplate = template.Must(template.New("").Funcs(template.FuncMap{
	"text": quote,
	"line": func(v any) string { return formatLine(reflect.ValueOf(v)) },
	"lines": func(v any) string { // block style, for mappings that people extend
		var out bytes.Buffer
		writeBlock(&out, "  ", reflect.ValueOf(v), nil)
		return strings.TrimSuffix(out.String(), "\n")
	},
}).Parse(`# NODE.yaml of {{.Role}}/{{.ID}}. Paths are relative to this file's directory. A flag
# overrides an environment variable (STATNET_DATA_DIR for data_dir), which
# overrides this file. "statnet help config" explains every key.
version: 1
role: {{.Role}}
id: {{text .ID}}
cluster: {{text .Cluster}}
genesis: {{text .Genesis}}
data_dir: {{text .DataDir}}
{{- if .Listen}}
listen: {{text .Listen}}
{{- end}}
{{- if .RaftListen}}
raft_listen: {{text .RaftListen}} # for the other verifiers only
{{- end}}
{{- if .Limits.BlobFree}}
limits: {{line .Limits}}
{{- end}}
{{- if .WardHost}}
ward_host: {{text .WardHost}}
{{- end}}
log: {{line .Log}}
keys:
{{lines .Keys}}
{{- if or .Proofs.Manifest .Proofs.Insecure .Proofs.Ceremony}}
proofs: {{line .Proofs}}{{if .Proofs.Insecure}} # TEST KEYS: their creator can forge every proof{{end}}
{{- end}}
{{- if .Renew.On}}
renew: {{line .Renew}} # renews the certificate before it expires
{{- end}}
{{- if .Issuer.On}}
# Nodes renew their certificates at listen, and new nodes present their token at enrol_listen.
# Anyone who has the keys in dir can connect as any node.
issuer: {{line .Issuer}}
{{- end}}
{{- if eq .Role "gateway"}}
flush_interval: {{.FlushInterval}} # a power cut loses at most this much
{{- end}}
{{- if not .Deposits.On}}
deposits: false # the recordings have no copy, and are lost with this disk
{{- end}}
{{- if eq .Role "gateway"}}
# "statnet patch assign" names the Bluetooth adapter here, with the first patch.
radio: {{line .Radio}}
{{- end}}
{{- if .Patches}}
patches: # the source of each patient's heartbeats
{{- range .Patches}}
  - {{line .}}
{{- end}}
{{- else if eq .Role "gateway"}}
patches: [] # "statnet patch assign PATIENT ADDRESS" adds one for each patient{{range $i, $p := .Patients}}{{if $i}},{{else}}:{{end}} {{text $p}}{{end}}
{{- end}}
`))

// nodeYAML writes a node's file; patients are those of a gateway, if they are known.
func nodeYAML(n *config.Node, patients []string) []byte {
	var b bytes.Buffer
	if err := nodeTemplate.Execute(&b, struct {
		*config.Node
		Patients []string
	}{n, patients}); err != nil {
		panic(err) // the template and the struct are fixed, and every test runs them
	}
	return b.Bytes()
}

// word is text that needs no quotes even inside braces, if YAML does not read it
// as something else.
var word = regexp.MustCompile(`^[A-Za-z0-9./][A-Za-z0-9./_-]*$`)

// quote formats s so that YAML reads it as exactly that string. Patient ids such as true and 123
// need quotes.
func quote(s string) string {
	plain, err := yaml.Marshal(s)
	if err == nil && word.MatchString(s) && strings.TrimSpace(string(plain)) == s {
		return s
	}
	return strconv.Quote(s)
}
