// Posts an authorization response to the application.
"use strict";

document.getElementById("response").submit();
