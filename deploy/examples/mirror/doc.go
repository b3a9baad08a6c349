// Command mirror keeps a copy of the users, groups, teams and roles of a region or an organization in a JSON file,
// using only the standard library. It always saves the data together with the feed position, so it can be killed at any
// time and resumes where it left off.
//
//	domicile key create --name Mirror --right events:read
//	MIRROR_API=https://us.example.com/api/v1 MIRROR_KEY=dom_us_… MIRROR_FILE=mirror.json go run .
//
// To mirror a single organization, set MIRROR_API=https://us.example.com/api/v1/organizations/ID. mirror.py is the same
// program in Python.
package main
