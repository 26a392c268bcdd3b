package io.granary.node.rehearsal;

import java.io.IOException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The course of a rehearsal. What a new node needs first comes first: a primary serves clients. Then slots move to a second stand-in and
 * back, that one becomes a replica, and takes over. Clients go on meanwhile, so they are also delayed and redirected.
 * Unpipelined requests come last, so that C2 compiles the network code after it has seen the branches of every role.
 */
final class Acts {

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final int SECRET_BYTES = 20;

    /** No client of the script waits for a key in these slots. */
    private static final String MOVED_SLOTS = "0 4095";

    private final Rehearsal.Subject real;
    private final int rounds;
    private final Cast.Rest rest;
    private final boolean clustered;

    private interface Condition {
        boolean holds() throws IOException;
    }

    /** @param rest also limits the time of each wait */
    Acts(Rehearsal.Subject real, int rounds, Cast.Rest rest) {
        this.real = real;
        this.rounds = rounds;
        this.rest = rest;
        clustered = real.configuration().flag("cluster-enabled").value();
    }

    void play() throws IOException {
        Script script = Script.read();
        String secret = secret();
        try (StandIn first = standIn(secret); Cast cast = new Cast(script, first::open, rest)) {
            if (clustered) {
                first.order("CLUSTER ADDSLOTSRANGE 0 16383");
            }
            await(() -> takesWrites(first));
            cast.enter();
            cast.play(rounds);
            try (StandIn second = standIn(secret); Cast next = new Cast(script, second::open, rest)) {
                if (clustered) {
                    join(first, second);
                    move(first, second, cast);
                    move(second, first, cast);
                }
                follow(first, second, cast);
                cast.play(rounds);
                fill(first, cast);
                takeOver(first, second);
                next.enter();
                next.playUnpipelined(rounds);
            }
        }
    }

    private StandIn standIn(String secret) throws IOException {
        return new StandIn(real.configuration(), real.tls(), secret, real::standIn);
    }

    private static String secret() {
        byte[] secret = new byte[SECRET_BYTES];
        new SecureRandom().nextBytes(secret);
        return HexFormat.of().formatHex(secret);
    }

    private static boolean takesWrites(StandIn node) throws IOException {
        return node.ask("SET a b").startsWith("+OK");
    }

    private void join(StandIn first, StandIn second) throws IOException {
        second.order("CLUSTER MEET " + Actor.HOST + " " + first.port() + " " + first.busPort());
        await(() -> second.field("CLUSTER INFO", "cluster_state:").equals("ok") && first.ask("CLUSTER NODES").contains(second.id()));
    }

    /** No visitor comes meanwhile: a standalone server that moves closes the connection of a client with tracking. */
    private void move(StandIn source, StandIn target, Cast cast) throws IOException {
        // the key "b" is in one of these slots
        await(() -> {
            source.ask("CLUSTER MIGRATESLOTS SLOTSRANGE " + MOVED_SLOTS + " NODE " + target.id());
            cast.playRound();
            return source.ask("EXISTS b").startsWith("-MOVED") && target.ask("EXISTS b").startsWith(":");
        });
    }

    private void follow(StandIn primary, StandIn replica, Cast cast) throws IOException {
        String request = clustered ? "CLUSTER REPLICATE " + primary.id() : "REPLICAOF " + Actor.HOST + " " + primary.port();
        await(() -> replica.ask(request).startsWith("+OK"));
        await(() -> {
            cast.play(2);
            return replica.field("INFO replication", "master_link_status:").equals("up");
        });
    }

    /** Lets a cache evict keys. */
    private void fill(StandIn primary, Cast cast) throws IOException {
        if (real.configuration().number("maxmemory").value() > 0 && !real.configuration().choice("maxmemory-policy").is("noeviction")) {
            primary.order("CONFIG SET maxmemory " + primary.field("INFO memory", "used_memory:"));
            cast.play(rounds / 4);
            primary.order("CONFIG SET maxmemory " + StandIn.ROOMY);
        }
    }

    private void takeOver(StandIn primary, StandIn replica) throws IOException {
        if (clustered) {
            await(() -> primary.ask("CLUSTER REPLICAS " + primary.id()).contains(replica.id()));
            replica.order("CLUSTER FAILOVER");
        } else {
            primary.order("FAILOVER");
        }
        await(() -> primary.field("INFO replication", "master_link_status:").equals("up") && takesWrites(replica));
    }

    private void await(Condition condition) throws IOException {
        while (!condition.holds()) {
            rest.take();
            LockSupport.parkNanos(POLL_NANOS);
        }
    }
}
