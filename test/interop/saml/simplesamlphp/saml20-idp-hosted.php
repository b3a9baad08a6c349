<?php
use SAML2\Constants;

$settings = json_decode(file_get_contents(getenv('IDP_DIR') . '/settings.json'));
$metadata[$settings->EntityID ?: 'urn:example:simplesamlphp'] = [
    'host' => '__DEFAULT__',
    'auth' => 'people',
    'privatekey' => "$settings->Key.key",
    'certificate' => "$settings->Key.crt",
    'validate.authnrequest' => $settings->WantSignedRequests,
    'SingleSignOnServiceBinding' => $settings->PostOnly ? Constants::BINDING_HTTP_POST : Constants::BINDING_HTTP_REDIRECT,
    'NameIDFormat' => Constants::NAMEID_EMAIL_ADDRESS,
    'simplesaml.nameidattribute' => 'mail',
    // Only a request for a persistent NameID gets one. It is a hash of the user and both entity IDs.
    'authproc' => $settings->Users ? [['class' => 'saml:PersistentNameID', 'attribute' => 'mail']] : [],
]
    + ($settings->NextKey ? ['new_privatekey' => "$settings->NextKey.key", 'new_certificate' => "$settings->NextKey.crt"] : [])
    + ($settings->SHA1 ? ['signature.algorithm' => RobRichards\XMLSecLibs\XMLSecurityKey::RSA_SHA1] : []);
