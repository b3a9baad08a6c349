// Package console defines the pages of the web console: the data that each page shows, and the actions that its buttons
// run. Pages call the operations of package admin, which contain all business logic. This package does not handle HTTP
// or HTML.
//
// # Forms
//
// Templates write forms as plain HTML, using <form method="post"> without an action attribute. Fields have the same
// names as in the API. A button or hidden field named "do" selects the Action. Hidden fields identify the resource, and
// the other fields hold its values. Package ui handles the rest for every form:
//
//   - It records the initial value of each field. On submission, it renders the page again and compares the current
//     values with the initial ones. If the user did not edit a field, Request.Form holds the field's current value. If
//     both the user and someone else changed a field, the form is rejected and both values are shown. Actions do not
//     have to detect such conflicts.
//   - Request.Untouched lists the fields that the user did not edit. runOpWithForm omits them if the operation takes a patch.
//     If the operation takes a whole resource, start from the current values and apply req.filterEditedFields(req.Form)
//     to them. This preserves values that the form does not show, or cannot show exactly.
//   - A rejected form is shown again with the values that the user entered. Secrets are preserved too: they are
//     embedded in the page in encrypted form, and stay valid for an hour. Each error appears next to its field. To make
//     this work, return a directory.Error with the field's API name, and combine several errors with
//     directory.JoinErrors. Templates do not have to fill in submitted values or error messages.
//   - A button is removed if the caller may not run the operation of its Button. A form that loses all its buttons becomes read-only.
//
// An action that asks for confirmation must change nothing until its form has the field "sure". Button.Submit relies on that to ask
// the question a second time, and to compare it with the one that the user saw.
//
// A form with a variable number of rows, such as the group mappings form, has the data-rows attribute. Its page must
// compare and redisplay the values itself.
package console
