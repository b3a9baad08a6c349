package brand

import (
	"context"
	"encoding/base64"
	"errors"
	"strings"

	"domicile/admin/ledger"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/ui"
)

// Service runs the operations about brands.
type Service struct{ ledger.Ledger }

// Operations lists them, each with its method.
func (s Service) Operations() []api.Bound {
	return []api.Bound{api.Bind(api.Do.GetBrand, s.get), api.Bind(api.Do.UpdateBrand, s.update), api.Bind(api.Do.DeleteBrand, s.delete)}
}

func show(b *directory.Brand) api.Brand {
	shown := api.Brand{BrandFields: api.BrandFields(b.BrandFields), Modified: b.Modified.UTCOrNil()}
	if logo, _ := ui.ReadLogo(b.Logo); b.Logo != "" {
		shown.Logo = "data:" + logo.ContentType + ";base64," + base64.StdEncoding.EncodeToString([]byte(b.Logo))
	}
	return shown
}

// get returns an organization's brand. Errors: KindNotFound.
func (s Service) get(ctx context.Context, at api.At, _ api.None) (api.Brand, error) {
	o, err := s.Organization(ctx, at)
	if err != nil {
		return api.Brand{}, err
	}
	return show(o.Brand()), nil
}

// update changes the named fields. Errors: KindInvalid with the field, KindNotFound.
func (s Service) update(ctx context.Context, at api.At, in api.Patch[api.BrandFields]) (api.Brand, error) {
	return s.put(ctx, at, func(present *directory.Brand) (directory.BrandFields, error) {
		chosen, err := ledger.ApplyPatch(in, show(present).BrandFields)
		if err != nil {
			return directory.BrandFields{}, err
		}
		if chosen.Logo, err = fileOf(chosen.Logo); err != nil {
			return directory.BrandFields{}, err
		}
		changed := ui.Choices(chosen)
		if changed.Logo == present.Logo { // It may have been stored under earlier rules, and must not block other changes.
			changed.Logo = ""
		}
		return directory.BrandFields(chosen), check(changed)
	})
}

// delete removes the brand, if there is one. Errors: KindNotFound.
func (s Service) delete(ctx context.Context, at api.At, _ api.None) (api.None, error) {
	_, err := s.put(ctx, at, func(*directory.Brand) (directory.BrandFields, error) { return directory.BrandFields{}, nil })
	return api.None{}, err
}

// put replaces the brand with the result of change.
func (s Service) put(ctx context.Context, at api.At, change func(*directory.Brand) (directory.BrandFields, error)) (api.Brand, error) {
	var next directory.Brand
	err := s.Change(ctx, at, func(_ *state.View, o *state.Organization) (err error) {
		if next.BrandFields, err = change(o.Brand()); err != nil {
			return err
		}
		result, err := s.Propose(ctx, at, &command.PutBrand{ExpectVersion: o.Brand().Version, BrandFields: next.BrandFields})
		if next.BrandFields != (directory.BrandFields{}) {
			next.Modified = result.Modified
		}
		return err
	})
	return show(&next), err
}

// fileOf decodes a logo. It ignores the media type of a data URL: the content determines the format.
func fileOf(logo string) (string, error) {
	if _, encoded, found := strings.Cut(logo, ";base64,"); found && strings.HasPrefix(logo, "data:") {
		logo = encoded
	}
	file, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(logo, "=\r\n "))
	if err != nil {
		return "", directory.Errorf(directory.KindInvalid, "logo", "send the file of the logo in base64, not its address or its text")
	}
	return string(file), nil
}

// check refuses a brand that pages could not show.
func check(c ui.Choices) error {
	_, err := ui.NewBrand(c)
	if err == nil && c.Logo != "" {
		err = ui.CheckLogo(c.Logo)
	}
	if wrong, ok := errors.AsType[*ui.ChoiceError](err); ok {
		return directory.Errorf(directory.KindInvalid, wrong.Field, "%v", wrong)
	}
	return err
}
