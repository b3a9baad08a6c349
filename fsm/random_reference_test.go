package fsm

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func (gen *generator) randomPutReferencesCommand(org directory.OrganizationID) command.Payload {
	p := &command.PutReferences{OnlyFirst: gen.IntN(5) == 0}
	for range 1 + gen.IntN(2) {
		user, _ := gen.pickUserAndGroup(org, gen.randomResourceID(), gen.randomGroupID())
		r := directory.Reference{Kind: directory.ReferenceUser, ID: string(user), Value: gen.randomName("row", 6)}
		if gen.IntN(3) == 0 {
			r.Kind, r.ID = directory.ReferenceTeam, string(gen.randomTeamID(org))
		}
		if gen.IntN(8) == 0 {
			r.Value = ""
		}
		p.References = append(p.References, r)
	}
	return p
}
