<?php
// php predis-queue.php PORT,PORT,...: as glide-queue.js, with Predis. Predis needs the first primary by name, and then asks the replicas.
error_reporting(E_ALL & ~E_DEPRECATED);
require 'Predis/autoload.php';

$nodes = array_map(fn ($port) => "tcp://127.0.0.1:$port", explode(',', $argv[1]));
$nodes[0] .= '?alias=master';
while ($line = fgets(STDIN)) {
    $words = explode(' ', trim($line));
    try {
        $client ??= new Predis\Client($nodes, ['replication' => true, 'autodiscovery' => true]);
        $result = $words[0] === 'push' ? $client->lpush('predis', [$words[1]]) : $client->brpop(['predis'], 1)[1] ?? '';
        echo "+$result\n";
    } catch (Exception $error) {
        echo "-{$error->getMessage()}\n";
        $client = null;
    }
}
