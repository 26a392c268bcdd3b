package io.granary.node.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.InfoText;
import io.granary.node.kit.LateClock;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import io.granary.slots.transcript.ReplicaStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Many members of a value have expired. The next command on it removes them in steps. */
@Timeout(200)
@Tag("system")
class MassExpiryTest {

    private static final int MEMBERS = 20_000;
    private static final int TOGETHER = 1000;
    private static final int POLLS_MAX = 10_000;

    private final LateClock clock = new LateClock();

    /** Adds members that expire in a minute. */
    private static void fill(Connection client, String command, String group, String before) {
        for (int i = 0; i < MEMBERS; i += TOGETHER) {
            List<String> request = new ArrayList<>(List.of(command, "k", "PX", "60000", group, "" + TOGETHER));
            for (int j = i; j < i + TOGETHER; j++) {
                if (!before.isEmpty()) {
                    request.add(before);
                }
                request.add("m" + j);
                if (group.equals("FIELDS")) {
                    request.add("v");
                }
            }
            assertThat(client.ask(request.toArray(String[]::new)).isError()).isFalse();
        }
    }

    private static long expired(Connection client) {
        return InfoText.of(client, "stats").number("expired_subkeys");
    }

    @ParameterizedTest
    @CsvSource({
        "HSETEX, FIELDS, '', HSET k stays 1, HRANDFIELD k, \"stays\"",
        "SADDEX, MEMBERS, '', SADD k stays, SRANDMEMBER k, \"stays\"",
        "ZADDEX, MEMBERS, 1, ZADD k 1 stays, ZRANGE k 0 -1, 1) \"stays\"",
        "ZADDEX, MEMBERS, 1, ZADD k 1 stays, ZINCRBY k 1 stays, \"2\""})
    void otherClientsAreServedMeanwhile(String command, String group, String score, String stays, String asked, String answer) {
        try (TestNode node = TestNode.startAt(clock, "--io-threads", "1"); Connection other = node.connect();
                Connection client = Connection.raw(node);
                Connection meanwhile = Connection.raw(node)) {
            other.ask("DEBUG", "SET-ACTIVE-EXPIRE", "0");
            fill(other, command, group, score);
            client.cli(stays.split(" "));
            meanwhile.cli("PING");
            clock.advance(61_000);

            node.whileOccupied(() -> {
                client.request(asked.split(" "));
                meanwhile.request("INFO", "stats");
            });
            long seen = InfoText.parse(meanwhile.frame().text()).number("expired_subkeys");
            for (int i = 0; i < POLLS_MAX && seen == 0; i++) {
                seen = expired(other);
            }
            assertThat(seen).as("removed when another client was served").isBetween(1L, MEMBERS - 1L);
            assertThat(client.reply()).isEqualTo(answer);
            assertThat(expired(other)).isEqualTo(MEMBERS);
        }
    }

    @Test
    void replicasLearnOfEachStep() {
        try (TestNode node = TestNode.startAt(clock, "--repl-diskless-sync-delay", "0", "--repl-timeout", "3600");
                Connection client = node.connect()) {
            client.ask("DEBUG", "SET-ACTIVE-EXPIRE", "0");
            fill(client, "HSETEX", "FIELDS", "");
            client.ask("HSET", "k", "stays", "1");
            try (ReplicaStream stream = ReplicaStream.of(node.port())) {
                clock.advance(61_000);
                assertThat(client.ask("HRANDFIELD", "k").text()).isEqualTo("stays");
                client.ask("SET", "end", "1");
                assertThat(stream.upTo("end", "1")).filteredOn(request -> request.getFirst().equals("HDEL")).hasSize(MEMBERS);
            }
        }
    }

    @Test
    void theNumberOfMembersIsRightAtOnce() {
        try (TestNode node = TestNode.startAt(clock); Connection client = node.connect()) {
            client.ask("DEBUG", "SET-ACTIVE-EXPIRE", "0");
            fill(client, "ZADDEX", "MEMBERS", "1");
            client.ask("ZADD", "k", "1", "stays");
            clock.advance(61_000);
            assertThat(client.ask("ZCARD", "k").text()).isEqualTo("1");
            assertThat(expired(client)).isZero();
        }
    }

    /** The key goes only with its last member, so that replicas learn of each one. */
    @Test
    void allMembersMayExpire() {
        try (TestNode node = TestNode.startAt(clock); Connection client = node.connect()) {
            client.ask("DEBUG", "SET-ACTIVE-EXPIRE", "0");
            fill(client, "ZADDEX", "MEMBERS", "1");
            clock.advance(61_000);
            assertThat(client.ask("ZRANGE", "k", "0", "-1").items()).isEmpty();
            assertThat(expired(client)).isEqualTo(MEMBERS);
            assertThat(client.ask("DBSIZE").text()).isEqualTo("0");
        }
    }

    /** A transaction runs in one step. */
    @Test
    void aTransactionSeesNoneOfThem() {
        try (TestNode node = TestNode.startAt(clock); Connection client = node.connect()) {
            client.ask("DEBUG", "SET-ACTIVE-EXPIRE", "0");
            fill(client, "ZADDEX", "MEMBERS", "1");
            client.ask("ZADD", "k", "1", "stays");
            clock.advance(61_000);
            client.ask("MULTI");
            client.ask("ZRANGE", "k", "0", "-1");
            assertThat(client.ask("EXEC").items().getFirst().items()).hasSize(1);
        }
    }
}
