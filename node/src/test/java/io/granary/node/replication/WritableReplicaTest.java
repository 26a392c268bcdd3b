package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.GenerousWaits;
import io.granary.node.kit.LateClock;
import io.granary.node.kit.LiveServer.Kind;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;

/** A writable replica deletes expired keys itself only if its own clients have set their expiry. */
@ExtendWith(GenerousWaits.class)
class WritableReplicaTest {

    private static Peer writable(Kind kind, Peer primary) {
        Peer replica = Peer.start(kind, "--replica-read-only", "no");
        replica.ask("DEBUG", "SET-ACTIVE-EXPIRE", "1");
        primary.ask("DEBUG", "SET-ACTIVE-EXPIRE", "0");
        replica.follow(primary.port());
        return replica.awaitLink();
    }

    private static String keys(Peer peer) {
        return peer.info("keyspace").getOrDefault("db0", "keys=0").replaceAll(",.*", "") + ' '
                + peer.info("keyspace").getOrDefault("db1", "keys=0").replaceAll(",.*", "");
    }

    private static void awaitNoneTracked(Peer replica) {
        await().until(() -> replica.info("stats").get("slave_expires_tracked_keys").equals("0"));
    }

    @ParameterizedTest
    @EitherServer
    void itsClientsKeysEndAndItsPrimarysWait(Kind kind) {
        try (Peer primary = Peer.start(Kind.GRANARY); Peer replica = writable(kind, primary)) {
            primary.ask("SET", "theirs", "x", "PX", "20");
            replica.awaitSame(primary);
            replica.ask("SET", "a", "x", "PX", "20");
            replica.ask("SET", "b", "x");
            replica.ask("PEXPIRE", "b", "20");
            replica.ask("SET", "c", "x");
            replica.ask("GETEX", "c", "PX", "20");
            replica.ask("SET", "d", "x", "PX", "50");
            replica.ask("COPY", "d", "d", "DB", "1");
            replica.ask("RENAME", "d", "e");
            replica.ask("MULTI");
            replica.ask("SET", "f", "x", "PX", "20");
            replica.ask("EXEC");
            replica.ask("SET", "stays", "x", "PX", "100000");
            replica.ask("PERSIST", "stays");
            awaitNoneTracked(replica);
            assertThat(keys(replica)).isEqualTo("keys=2 keys=0");
            assertThat(replica.text("EXISTS", "theirs", "stays")).isEqualTo("1");
            assertThat(replica.info("replication")).containsEntry("role", "slave");
        }
    }

    @Test
    void whatItsPrimaryGivesAnotherTimeHasThatTime() {
        try (Peer primary = Peer.start(Kind.GRANARY); Peer replica = writable(Kind.GRANARY, primary)) {
            replica.ask("SET", "a", "mine", "PX", "30000");
            replica.ask("SET", "b", "mine", "PX", "30000");
            assertThat(replica.info("stats")).containsEntry("slave_expires_tracked_keys", "2");
            primary.ask("SET", "a", "theirs");
            primary.ask("SET", "b", "theirs", "EX", "100000");
            await().until(() -> replica.info("stats").get("slave_expires_tracked_keys").equals("1"));
            replica.ask("SET", "own", "x", "PX", "20");
            await().until(() -> keys(replica).equals("keys=2 keys=0"));
            assertThat(replica.text("GET", "b")).isEqualTo("theirs");
        }
    }

    /**
     * The replica does not track the expiry of a key with such a long name. An expired key is only hidden, not deleted. The client's
     * request still succeeds.
     */
    @Test
    @Tag("system")
    void aKeyMayHaveALongName() {
        try (Peer primary = Peer.start(Kind.GRANARY); Peer replica = writable(Kind.GRANARY, primary)) {
            String name = "x".repeat(17 << 20);
            assertThat(replica.text("SET", name, "v", "PX", "100000")).isEqualTo("OK");
            assertThat(replica.text("GET", name)).isEqualTo("v");
            assertThat(replica.info("stats")).containsEntry("slave_expires_tracked_keys", "0");
        }
    }

    /** The primary has a key with the same name, but no client of the replica has set the expiry of that key. */
    @Test
    void allAreForgottenWhenThePrimarysDataComeAsAWhole() {
        LateClock clock = new LateClock();
        try (Peer primary = Peer.start(Kind.GRANARY);
                Peer replica = Peer.startAt(clock, "--replica-read-only", "no", "--repl-timeout", "3600")) {
            replica.follow(primary.port());
            replica.awaitLink();
            String soon = Long.toString(clock.unixMs() + 600_000);
            replica.ask("SET", "same", "mine", "PXAT", soon);
            assertThat(replica.info("stats")).containsEntry("slave_expires_tracked_keys", "1");
            replica.lead();
            primary.ask("SET", "same", "theirs", "PXAT", soon);
            primary.ask("DEBUG", "CHANGE-REPL-ID");
            replica.follow(primary.port());
            replica.awaitSame(primary);
            assertThat(replica.info("stats")).containsEntry("slave_expires_tracked_keys", "0");
            clock.advance(600_001);
            assertThat(replica.text("EXISTS", "same")).isEqualTo("0");
            replica.ask("SET", "own", "x", "PX", "1");
            awaitNoneTracked(replica);
            assertThat(keys(replica)).isEqualTo("keys=1 keys=0");
        }
    }
}
