<?php
// The entity ID, the ACS URL and the keys come from the service provider's metadata.
$settings = json_decode(file_get_contents(getenv('IDP_DIR') . '/settings.json'));
foreach (SimpleSAML\Metadata\SAMLParser::parseDescriptorsFile(getenv('IDP_DIR') . '/sp.xml') as $id => $entity) {
    $metadata[$id] = [
        'saml20.sign.response' => $settings->SignResponse,
        'saml20.sign.assertion' => $settings->SignAssertion,
        'assertion.encryption' => $settings->Encrypt,
        'validate.authnrequest' => $settings->WantSignedRequests,
    ] + $entity->getMetadata20SP();
}
