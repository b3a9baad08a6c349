package state

import (
	"domicile/fsm/directory"
	"domicile/fsm/record"
)

var phones = declareTable(table[*directory.Phone]{
	frame: framePhone, fields: record.Phone,
	order: func(a, b *directory.Phone) bool { return a.User < b.User },
	onErase: func(t *table[*directory.Phone], e *erasure) {
		t.Delete(e.organization, &directory.Phone{User: e.user.Number})
	},
	lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
})

// Phone returns the phone numbers that a user has set or confirmed. It returns an empty record if there are none.
func (o *Organization) Phone(user directory.Number) *directory.Phone {
	key := &directory.Phone{User: user}
	if phone, ok := phones.get(o, key); ok {
		return phone
	}
	return key
}

// StoredPhone is like Phone but returns nil if the user has not set or confirmed a phone number.
func (o *Organization) StoredPhone(user directory.Number) *directory.Phone {
	if phones.Count(o) == 0 {
		return nil
	}
	phone, _ := phones.get(o, &directory.Phone{User: user})
	return phone
}

// PhoneNumber returns a user's effective phone number under the organization's policy.
func (o *Organization) PhoneNumber(user *directory.User) directory.PhoneNumber {
	return directory.PhoneNumberOf(user, o.Phone(user.Number), o.record.Phone)
}

// PutPhone replaces the phone numbers that a user has set or confirmed. If the new record is empty, the stored record
// is deleted.
func (o *Organization) PutPhone(phone *directory.Phone) {
	o.savePersonForFeed(phone.User)
	if phone.Own == "" && len(phone.Confirmed) == 0 {
		phones.Delete(o, phone)
		return
	}
	phones.Put(o, phone)
}

func (c *checker) checkPhones(o *Organization) {
	if phones.Count(o) == 0 {
		return
	}
	for phone := range phones.all(o) {
		_, exists := o.UserByNumber(phone.User)
		_, isDeleted := o.DeletedUserByNumber(phone.User)
		c.assert(exists || isDeleted, "user number %d has a phone number but does not exist", phone.User)
	}
}
