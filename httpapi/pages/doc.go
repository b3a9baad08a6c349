// Package pages defines the pages of the web console: the data that each page shows and the actions of its buttons.
// Both are built on the operations of package admin. The package contains no HTTP or HTML handling, and leaves all
// decisions to the operations.
//
// # Forms
//
// A template writes a form as plain HTML: a <form method="post"> without an action, with fields that are named as in
// the API. A button or hidden field named "do" selects the Action. Hidden fields identify the resource, and the other
// fields hold its values. Package ui handles the rest for every form:
//
//   - It records the initial value of each field. When the form is submitted, the page is rendered again and compared
//     with those values. For a field that the user did not edit, Request.Form holds the current value. If someone else
//     also changed an edited field, the form is rejected and both values are shown. Actions do not have to detect such
//     conflicts.
//   - Request.Untouched lists the fields that the user did not edit. runForm omits them if the operation takes a patch.
//     If the operation takes a whole resource, start from the current values and apply Request.editedFields(v.Form) to
//     them. This preserves values that the form does not show, or cannot show exactly.
//   - A rejected form is shown again with the values that the user entered. This includes secrets, which are kept in
//     the page in encrypted form for an hour. Each error appears next to its field, so return a directory.Error with
//     the field's API name, and combine several errors with directory.JoinErrors. Templates do not have to fill in
//     submitted values or error messages.
//
// The form for group mappings has a variable number of rows. A form like this has the attribute data-rows, and its page
// compares and redisplays the values itself.
package pages
