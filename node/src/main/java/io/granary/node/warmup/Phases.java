package io.granary.node.warmup;

import io.granary.node.system.RandomNames;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The phases of a warm-up, in the order in which a new node needs their code. A primary serves clients. Then slots migrate to a second
 * node and back, that node becomes a replica, and is promoted. Clients continue, so they are also delayed and redirected.
 * Unpipelined requests come last, so that C2 compiles the network code after it has seen the branches of every role.
 */
final class Phases {

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** No client of the script waits for a key in these slots. */
    private static final String MIGRATED_SLOTS = "0 4095";

    private final WarmUp.RealNode real;
    private final int rounds;
    private final Workload.Throttle throttle;
    private final boolean clustered;

    private interface Condition {
        boolean holds() throws IOException;
    }

    /** @param throttle also limits the time of each wait */
    Phases(WarmUp.RealNode real, int rounds, Workload.Throttle throttle) {
        this.real = real;
        this.rounds = rounds;
        this.throttle = throttle;
        clustered = real.configuration().flag("cluster-enabled").value();
    }

    void run() throws IOException {
        Script script = Script.read();
        String secret = new RandomNames(new SecureRandom()).get();
        try (TemporaryNode first = startNode(secret); Workload workload = new Workload(script, first::open, throttle)) {
            if (clustered) {
                first.require("CLUSTER ADDSLOTSRANGE 0 16383");
            }
            await(() -> acceptsWrites(first));
            workload.start();
            workload.run(rounds);
            try (TemporaryNode second = startNode(secret); Workload next = new Workload(script, second::open, throttle)) {
                if (clustered) {
                    join(first, second);
                    migrate(first, second, workload);
                    migrate(second, first, workload);
                }
                replicate(first, second, workload);
                workload.run(rounds);
                fill(first, workload);
                failOver(first, second);
                next.start();
                next.runUnpipelined(rounds);
            }
        }
    }

    private TemporaryNode startNode(String secret) throws IOException {
        return new TemporaryNode(real.configuration(), real.tls(), secret, real::newTemporaryNode);
    }

    private static boolean acceptsWrites(TemporaryNode node) throws IOException {
        return node.ask("SET a b").startsWith("+OK");
    }

    private void join(TemporaryNode first, TemporaryNode second) throws IOException {
        second.require("CLUSTER MEET " + WorkloadClient.HOST + " " + first.port() + " " + first.busPort());
        await(() -> second.field("CLUSTER INFO", "cluster_state:").equals("ok") && first.ask("CLUSTER NODES").contains(second.id()));
    }

    /** Sends no rare line: a standalone server that moves closes the connection of a client with tracking. */
    private void migrate(TemporaryNode source, TemporaryNode target, Workload workload) throws IOException {
        // the key "b" is in one of these slots
        await(() -> {
            source.ask("CLUSTER MIGRATESLOTS SLOTSRANGE " + MIGRATED_SLOTS + " NODE " + target.id());
            workload.runRound();
            return source.ask("EXISTS b").startsWith("-MOVED") && target.ask("EXISTS b").startsWith(":");
        });
    }

    private void replicate(TemporaryNode primary, TemporaryNode replica, Workload workload) throws IOException {
        String request = clustered ? "CLUSTER REPLICATE " + primary.id() : "REPLICAOF " + WorkloadClient.HOST + " " + primary.port();
        await(() -> replica.ask(request).startsWith("+OK"));
        await(() -> {
            workload.run(2);
            return replica.field("INFO replication", "master_link_status:").equals("up");
        });
    }

    /** Lets a cache evict keys. */
    private void fill(TemporaryNode primary, Workload workload) throws IOException {
        if (real.configuration().number("maxmemory").value() > 0 && !real.configuration().choice("maxmemory-policy").is("noeviction")) {
            primary.require("CONFIG SET maxmemory " + primary.field("INFO memory", "used_memory:"));
            workload.run(rounds / 4);
            primary.require("CONFIG SET maxmemory " + TemporaryNode.MAXMEMORY);
        }
    }

    private void failOver(TemporaryNode primary, TemporaryNode replica) throws IOException {
        if (clustered) {
            await(() -> primary.ask("CLUSTER REPLICAS " + primary.id()).contains(replica.id()));
            replica.require("CLUSTER FAILOVER");
        } else {
            primary.require("FAILOVER");
        }
        await(() -> primary.field("INFO replication", "master_link_status:").equals("up") && acceptsWrites(replica));
    }

    private void await(Condition condition) throws IOException {
        while (!condition.holds()) {
            throttle.pause();
            LockSupport.parkNanos(POLL_NANOS);
        }
    }
}
