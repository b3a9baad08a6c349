// Handles forms with data-passkey: "get" signs in with a passkey, and "create" registers one (Web Authentication Level 3).
// The options come from the page. The credential is written to the form's response field, and the form is submitted as usual.
"use strict";

const decode = (text) => Uint8Array.from(atob(text.replace(/-/g, "+").replace(/_/g, "/")), (c) => c.charCodeAt(0));

const encode = (buffer) =>
	btoa(String.fromCharCode(...new Uint8Array(buffer))).replace(/\+/g, "-").replace(/\//g, "_").replace(/=+$/, "");

const decodeOptions = (options) => ({
	...options,
	challenge: decode(options.challenge),
	...(options.user && { user: { ...options.user, id: decode(options.user.id) } }),
	...(options.excludeCredentials && {
		excludeCredentials: options.excludeCredentials.map((c) => ({ ...c, id: decode(c.id) })),
	}),
});

const encodeCredential = (credential) => {
	const response = {};
	for (const part of ["clientDataJSON", "attestationObject", "authenticatorData", "signature", "userHandle"]) {
		if (credential.response[part]) response[part] = encode(credential.response[part]);
	}
	const id = encode(credential.rawId);
	return JSON.stringify({ id, rawId: id, type: credential.type, response, clientExtensionResults: {} });
};

// Maps the name of an error to the data attribute that holds its message.
const errorKeys = { NotAllowedError: "notUsed", InvalidStateError: "duplicate", SecurityError: "wrongHost" };

for (const form of document.querySelectorAll("form[data-passkey]")) {
	const button = form.querySelector("button");
	const message = form.querySelector("[role=alert]");
	if (!window.PublicKeyCredential) {
		message.textContent = message.dataset.unknown;
		message.hidden = false;
		continue;
	}
	button.disabled = false;
	form.addEventListener("submit", async (event) => {
		event.preventDefault();
		button.disabled = true;
		message.hidden = true;
		try {
			const publicKey = decodeOptions(JSON.parse(form.dataset.options));
			const credential = await navigator.credentials[form.dataset.passkey]({ publicKey });
			form.elements.response.value = encodeCredential(credential);
			form.submit();
		} catch (error) {
			message.textContent = message.dataset[errorKeys[error.name] ?? "other"];
			message.hidden = false;
			button.disabled = false;
		}
	});
}
