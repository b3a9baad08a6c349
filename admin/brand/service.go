package brand

import (
	"context"
	"encoding/base64"
	"errors"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/ui"
	"domicile/service/ledger"
)

// Service implements the API operations for brands.
type Service struct{ ledger.Ledger }

// Operations returns the API operations that the service implements.
func (s Service) Operations() []api.Handler {
	return []api.Handler{
		api.Bind(api.Do.GetBrand, s.getBrand),
		api.Bind(api.Do.UpdateBrand, s.updateBrand),
		api.Bind(api.Do.DeleteBrand, s.deleteBrand),
	}
}

func toAPIBrand(b *directory.Brand) api.Brand {
	resp := api.Brand{BrandFields: api.BrandFields(b.BrandFields), Modified: b.Modified.UTCOrNil()}
	if logo, _ := ui.ReadLogo(b.Logo); b.Logo != "" {
		resp.Logo = "data:" + logo.ContentType + ";base64," + base64.StdEncoding.EncodeToString([]byte(b.Logo))
	}
	return resp
}

// getBrand returns an organization's brand.
func (s Service) getBrand(ctx context.Context, call api.Call, _ api.None) (api.Brand, error) {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.Brand{}, err
	}
	return toAPIBrand(o.Brand()), nil
}

// updateBrand changes the brand fields that the patch contains.
func (s Service) updateBrand(ctx context.Context, call api.Call, in api.Patch[api.BrandFields]) (api.Brand, error) {
	return s.modifyBrand(ctx, call, func(current *directory.Brand) (directory.BrandFields, error) {
		fields, err := ledger.ApplyPatch(in, toAPIBrand(current).BrandFields)
		if err != nil {
			return directory.BrandFields{}, err
		}
		if fields.Logo, err = decodeLogo(fields.Logo); err != nil {
			return directory.BrandFields{}, err
		}
		changed := ui.BrandSettings(fields)
		if changed.Logo == current.Logo {
			// Do not validate an unchanged logo. A logo that was stored under older validation rules must not block
			// other changes.
			changed.Logo = ""
		}
		return directory.BrandFields(fields), validateBrand(changed)
	})
}

// deleteBrand removes an organization's brand. It succeeds if the organization has none.
func (s Service) deleteBrand(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.modifyBrand(ctx, call, func(*directory.Brand) (directory.BrandFields, error) {
		return directory.BrandFields{}, nil
	})
	return api.None{}, err
}

// modifyBrand calls a function to compute the new brand from the current one, and stores the result.
func (s Service) modifyBrand(
	ctx context.Context, call api.Call, change func(*directory.Brand) (directory.BrandFields, error),
) (api.Brand, error) {
	var next directory.Brand
	err := s.ReadModifyWrite(ctx, call, func(_ *state.View, o *state.Organization) (err error) {
		if next.BrandFields, err = change(o.Brand()); err != nil {
			return err
		}
		result, err := s.Propose(ctx, call, &command.PutBrand{ExpectVersion: o.Brand().Version, BrandFields: next.BrandFields})
		if next.BrandFields != (directory.BrandFields{}) {
			next.Modified = result.Modified
		}
		return err
	})
	return toAPIBrand(&next), err
}

// decodeLogo decodes a logo from base64 or a data URL. It ignores the media type of a data URL, because the content
// determines the format.
func decodeLogo(logo string) (string, error) {
	if _, encoded, found := strings.Cut(logo, ";base64,"); found && strings.HasPrefix(logo, "data:") {
		logo = encoded
	}
	file, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(logo, "=\r\n "))
	if err != nil {
		return "", directory.Errorf(directory.KindInvalid, "logo",
			"the logo must be a base64-encoded file, not a URL or plain text")
	}
	return string(file), nil
}

// validateBrand returns an error for a brand that pages cannot display.
func validateBrand(c ui.BrandSettings) error {
	_, err := ui.NewBrand(c)
	if err == nil && c.Logo != "" {
		err = ui.CheckLogo(c.Logo)
	}
	if choiceErr, ok := errors.AsType[*ui.BrandError](err); ok {
		return directory.Errorf(directory.KindInvalid, choiceErr.Field, "%v", choiceErr)
	}
	return err
}
