package config

import (
	"fmt"

	"github.com/goccy/go-yaml/token"
)

// The parser's time grows with the square of the keys in a mapping and of the empty values in a file,
// and it copies a key for every value below it. No valid file comes near these bounds: mappings are
// structs, and an empty value is always an error.
const (
	maxKeys        = 200 // in one mapping
	maxKeyBytes    = 200
	maxEmptyValues = 200
)

// bounds counts keys and empty values in the tokens of a file.
type bounds struct {
	blocks []openMapping // the open block mappings, outermost first
	flows  []token.Type  // the open brackets
	empty  int
}

type openMapping struct{ column, keys int }

// checkBounds refuses a file that would keep the parser busy for long.
func checkBounds(tokens token.Tokens) *Problem {
	var b bounds
	none := &token.Token{Position: &token.Position{}}
	previous, current := none, none
	for _, next := range tokens {
		if next.Type == token.CommentType || next.Position == nil {
			continue
		}
		if at, message := b.count(previous, current, next); message != "" {
			return &Problem{Line: at.Position.Line, Col: at.Position.Column, Message: message}
		}
		previous, current = current, next
	}
	return nil
}

// count processes the token t. If that exceeds a bound, it returns the position and a message.
func (b *bounds) count(previous, t, next *token.Token) (at *token.Token, message string) {
	at = t
	switch t.Type {
	case token.MappingStartType, token.SequenceStartType:
		b.flows = append(b.flows, t.Type)
	case token.MappingEndType, token.SequenceEndType:
		b.flows = b.flows[:max(len(b.flows)-1, 0)]
	case token.MappingValueType:
		if previous.Position.Line == t.Position.Line {
			at = previous
		}
	}
	if len(b.flows) > 0 {
		b.countInFlow(previous, t, next)
	} else {
		b.countInBlock(at, t, next)
	}
	switch {
	case t.Type == token.MappingValueType && len(previous.Value) > maxKeyBytes:
		return at, fmt.Sprintf("unknown key of more than %d bytes", maxKeyBytes)
	case len(b.blocks) > maxNesting:
		return at, fmt.Sprintf("nested more than %d deep", maxNesting)
	case len(b.blocks) > 0 && b.blocks[len(b.blocks)-1].keys > maxKeys:
		return at, fmt.Sprintf("more than %d keys in one mapping, so most are unknown or repeated; is this the right file?", maxKeys)
	case b.empty > maxEmptyValues:
		return at, fmt.Sprintf("more than %d keys or list items have no value; is this the right file?", maxEmptyValues)
	}
	return nil, ""
}

// countInFlow counts the empty values of {a: , b}.
func (b *bounds) countInFlow(previous, t, next *token.Token) {
	ends := next.Type == token.CollectEntryType || next.Type == token.MappingEndType || next.Type == token.SequenceEndType
	isKey := b.flows[len(b.flows)-1] == token.MappingStartType && t.Indicator != token.FlowCollectionIndicator &&
		(previous.Type == token.MappingStartType || previous.Type == token.CollectEntryType)
	if ends && (isKey || t.Type == token.MappingValueType) {
		b.empty++
	}
}

// countInBlock counts a key or a list item that begins at start and whose indicator is t.
func (b *bounds) countInBlock(start, t, next *token.Token) {
	isItem := t.Type == token.SequenceEntryType
	if !isItem && t.Type != token.MappingValueType && t.Type != token.MappingKeyType {
		return
	}
	column := start.Position.Column
	for len(b.blocks) > 0 && b.blocks[len(b.blocks)-1].column > column {
		b.blocks = b.blocks[:len(b.blocks)-1]
	}
	if !isItem {
		if len(b.blocks) == 0 || b.blocks[len(b.blocks)-1].column < column {
			b.blocks = append(b.blocks, openMapping{column: column})
		}
		b.blocks[len(b.blocks)-1].keys++
	}
	// A key's list may be indented to the same column as the key.
	ownList := !isItem && next.Type == token.SequenceEntryType && next.Position.Column == column
	if next.Position.Line > t.Position.Line && next.Position.Column <= column && !ownList {
		b.empty++
	}
}
