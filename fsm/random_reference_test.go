package fsm

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func (w *generator) putReferences(org directory.OrganizationID) command.Payload {
	p := &command.PutReferences{OnlyFirst: w.IntN(5) == 0}
	for range 1 + w.IntN(2) {
		user, _ := w.preferExisting(org, w.resource(), w.group())
		r := directory.Reference{Kind: directory.ReferenceUser, ID: string(user), Value: w.name("row", 6)}
		if w.IntN(3) == 0 {
			r.Kind, r.ID = directory.ReferenceTeam, string(w.team(org))
		}
		if w.IntN(8) == 0 {
			r.Value = ""
		}
		p.References = append(p.References, r)
	}
	return p
}
