package fsm

import (
	"reflect"
	"strings"
	"testing"

	"domicile/fsm/directory"
)

// A change to any field must be reported. The report must use the same field name that earlier releases wrote to audit
// rows. The test fails if a field has no audit tag.
func TestChangedOrganizationFields_coversEveryField(t *testing.T) {
	org := new(directory.Organization)
	var change func(fields reflect.Value)
	change = func(fields reflect.Value) {
		for field, v := range fields.Fields() {
			before := *org
			switch {
			case v.Kind() == reflect.Struct:
				change(v)
				continue
			case v.Kind() == reflect.Slice:
				v.Set(reflect.MakeSlice(v.Type(), 1, 1))
			case v.Kind() == reflect.Bool:
				v.SetBool(true)
			case v.CanInt():
				v.SetInt(60_000_000)
			case v.CanUint():
				v.SetUint(1)
			default:
				v.SetString("x")
			}
			if changed := changedOrganizationFields(&before, org); len(changed) != 1 || field.Tag.Get("audit") == "" {
				t.Errorf("changing %s is reported as %q; the field needs a name in its audit tag", field.Name, changed)
			}
		}
	}
	change(reflect.ValueOf(&org.OrganizationFields).Elem())
	names := changedOrganizationFields(new(directory.Organization), org)
	const released = "slug name domains root.email scim_profile scim scim_paused principal delete_policy single_token plan suspended sign_in break_glass phone"
	if got := strings.Join(names, " "); !strings.HasPrefix(got, released) {
		t.Errorf("changed fields are %s, want the released prefix %s", got, released)
	}
	var values []string
	for _, v := range organizationAuditValues(org) {
		values = append(values, v.field+"="+strings.Join(v.items, ","))
	}
	const releasedValues = "slug=x name=x domains= root.email=x scim_profile=x scim=requested scim_paused=true scim_principal=x " +
		"delete_policy=deactivate single_token=true plan=x suspended=true sign_in.session_lifetime=60 sign_in.session_idle=60 " +
		"sign_in.require_sso=true break_glass= phone.may_change=true phone.must_confirm=true reference_id=x withheld_attributes="
	if got := strings.Join(values, " "); !strings.HasPrefix(got, releasedValues) {
		t.Errorf("values are %s, want the released prefix %s", got, releasedValues)
	}
}
