package fsm

import (
	"crypto/sha256"
	"fmt"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func putBrand(tx *applying, o *state.Organization, p *command.PutBrand) (command.Result, *directory.Error) {
	if refusal := asRefusal(p.Validate()); refusal != nil {
		return command.Result{}, refusal
	}
	old := o.Brand()
	if refusal := tx.overtaken(p.ExpectVersion, old.Version); refusal != nil {
		return command.Result{}, refusal
	}
	event := "brand.changed"
	switch p.BrandFields {
	case old.BrandFields:
		return command.Result{Version: old.Version, Modified: old.Modified}, nil
	case directory.BrandFields{}:
		event = "brand.deleted"
		state.Brands.Delete(o, old)
	default:
		state.Brands.Put(o, &directory.Brand{BrandFields: p.BrandFields, Modified: tx.now, Version: tx.seq})
	}
	tx.tell(event, o.Record().Slug, "", between(tx, &old.BrandFields, &p.BrandFields, brandValues)...)
	return tx.changed(tx.now), nil
}

// brandValues tells of a logo how its hash begins: enough to find the file that it was.
func brandValues(b *directory.BrandFields) []value {
	logo := ""
	if b.Logo != "" {
		logo = fmt.Sprintf("sha256:%.6x", sha256.Sum256([]byte(b.Logo)))
	}
	return []value{text("name", b.Name), text("color", b.Color), text("support_url", b.Support), text("logo", logo)}
}
