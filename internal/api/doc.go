// Package api has the operations of /api/v1, a row for each, see Operations, and its JSON as Go types, one file for each noun. The tags of a
// field say everything else about it; body checks, the OpenAPI document and the command line follow from them, and read them with FieldsOf:
//
//	json   its name; omitempty: an answer may lack it
//	is     rules: required, length (of a text), items (of a list), min, max, enum, format, default, seconds, readonly, writeonly; text: the kind
//	       of a text in a request, by which package text reads it.
//	       On the blank field of a type: partial, any member may be left out; open, there may be others
//	doc    what it means, for the OpenAPI document; on the blank field, what the type is
//	label  what people call it in tables; its name where there is none; "-" is not in them. words: what they call false and true;
//	       none: what they call nothing, a hyphen where there is none
//	flag   its flag on the command line; usage: what --help says of it, doc where there is none
//
// The package never imports another one of this module, so that every client of the API can use it.
package api
