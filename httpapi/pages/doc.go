// Package pages is the console in the browser: what each page shows, and what its buttons do, by operations of package console. It knows
// neither HTTP nor HTML, and decides nothing that the operations do not.
//
// # Forms
//
// A template writes a form as plain HTML: <form method="post"> without an action, fields with the names of the API, and a button or a hidden field "do" that
// names the act. Hidden fields say what the form is about (an id), the others what it says about that. Package ui does the rest for every form:
//
//   - It notes what each field had in it. When the form is sent, the page is rendered again and compared: Visit.Form has for a field that the visitor did not touch
//     what is there now, and one that somebody else changed, too, is refused with both values. No act looks for that.
//   - Visit.Untouched names the fields that the visitor left as they were. runForm leaves them out for an operation that takes a patch. For one that takes a
//     whole thing, start from what is there and lay Request.editedFields(v.Form) over it, so that what the form does not show, or cannot show exactly, stays.
//   - After a refusal all comes back as it was typed, also a secret, which the page has sealed for an hour. Each fault stands at the field that it names:
//     return a directory.Error with the field's name in the API, and several with directory.JoinErrors. Templates need neither Value nor error texts.
//
// The rules for groups have rows that come and go: a form with the attribute data-rows is compared and shown by its own page.
package pages
