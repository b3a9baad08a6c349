<?php
$settings = json_decode(file_get_contents(getenv('IDP_DIR') . '/settings.json'), true);
$config = ['people' => ['exampleauth:UserPass']];
foreach ($settings['Users'] ?? ['ada' => $settings['Attributes']] as $login => $attributes) {
    $config['people']["$login:secret"] = $attributes;
}
