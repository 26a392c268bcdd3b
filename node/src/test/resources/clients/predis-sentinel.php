<?php
// php predis-sentinel.php PORT,PORT,...: adds jobs to the list `predis` of the server that the Sentinels name. Each job has a new client,
// as each request of a web application has.
error_reporting(E_ALL & ~E_DEPRECATED);
require 'Predis/autoload.php';

$sentinels = array_map(fn ($port) => "tcp://127.0.0.1:$port", explode(',', $argv[1]));
$options = ['replication' => 'sentinel', 'service' => 'mymaster', 'parameters' => ['read_write_timeout' => 2]];
stream_set_blocking(STDIN, false);
for ($done = 0; fread(STDIN, 1) === '' && !feof(STDIN); usleep(50000)) {
    try {
        (new Predis\Client($sentinels, $options))->rpush('predis', ['job-' . ($done + 1) . '.']);
        $done++;
        echo "done\n";
    } catch (Exception $error) {
        echo "error {$error->getMessage()}\n";
    }
}
