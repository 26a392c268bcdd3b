package io.granary.node;

import io.granary.node.config.Configuration;
import io.granary.node.process.StartFailure;
import io.granary.resp.RequestEncoder;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * The usual commands of clients, sent to a {@link ScratchNode}. The JVM compiles only the branches and types that it has seen, and discards
 * the code when it meets others. So the scratch node gets what a new primary gets: single requests and pipelines, new connections, a
 * replica, and a write lease that has ended.
 */
final class ScratchLoad {

    /** Enough for 16,384 calls of each single command, after which the second compiler takes its methods ({@code bin/granary-server}). */
    private static final int ROUNDS = 300;
    private static final int KEYS = 64;
    private static final int REQUESTS_PER_MS = 4;
    private static final long LEASE_SECONDS = 3600;

    /** Each {@code #} is the number of a key. A round sends these commands for all keys, one after the other. */
    private static final List<String> SINGLE = List.of("SET key:# " + "v".repeat(64), "GET key:#");

    /** A round sends these for one key. That is often enough for the first compiler. */
    private static final List<String> PIPELINED = List.of(
            "DEL key:#", "GET missing:#", "SET session:# " + "v".repeat(300) + " EX 100", "EXPIRE session:# 100", "EXISTS key:#",
            "INCR counter:#", "MGET {key:#}a key:#", "HSET hash:# field value", "HGET hash:# field", "HGETALL hash:#",
            "LPUSH list:# value", "RPOP list:#", "SADD set:# member", "SISMEMBER set:# member", "ZADD zset:# 1 member", "ZRANGE zset:# 0 9",
            "PING");

    private ScratchLoad() {}

    /** Plays all rounds, or as many as are wanted, on a scratch node with the mode and the transport of {@code model}. */
    static void play(Configuration model, BooleanSupplier wanted) throws IOException, StartFailure, InterruptedException {
        List<byte[]> single = IntStream.range(0, KEYS).mapToObj(key -> requests(SINGLE, key)).flatMap(List::stream).toList();
        try (ScratchNode node = new ScratchNode(model)) {
            node.start();
            try (ScratchClient replica = node.connect()) {
                replica.call("REPLCONF", "capa", "eof", "capa", "psync2");
                replica.send(RequestEncoder.encode("PSYNC", "?", "-1"));
                for (int round = 0; round < ROUNDS && wanted.getAsBoolean(); round++) {
                    playRound(node, single, requests(PIPELINED, round % KEYS));
                    replica.skipAvailable();
                    replica.send(RequestEncoder.encode("REPLCONF", "ACK", Long.toString(node.offset())));
                }
            }
        }
    }

    private static List<byte[]> requests(List<String> commands, int key) {
        return commands.stream().map(command -> RequestEncoder.encode(command.replace("#", Integer.toString(key)).split(" "))).toList();
    }

    /** The life of one client. */
    private static void playRound(ScratchNode node, List<byte[]> single, List<byte[]> pipelined) throws IOException, InterruptedException {
        try (ScratchClient client = node.connect()) {
            // the lease of an idle primary has ended, so its first write waits
            node.leaseFor(0);
            client.send(single.getFirst());
            Thread.sleep(1);
            node.leaseFor(LEASE_SECONDS);
            client.skipReply();
            for (int i = 0; i < single.size(); i++) {
                client.send(single.get(i));
                client.skipReply();
                if (i % REQUESTS_PER_MS == 0) {
                    Thread.sleep(1);
                }
            }
            ByteArrayOutputStream pipeline = new ByteArrayOutputStream();
            pipelined.forEach(pipeline::writeBytes);
            client.send(pipeline.toByteArray());
            for (int i = 0; i < pipelined.size(); i++) {
                client.skipReply();
            }
        }
    }
}
