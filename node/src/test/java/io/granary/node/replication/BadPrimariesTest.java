package io.granary.node.replication;

import static io.granary.node.replication.ScriptedPrimary.ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.node.replication.ScriptedPrimary.Script;
import io.granary.node.simulation.Simulated;
import io.granary.persistence.RdbOrigin;
import io.granary.persistence.rdb.RdbWriter;
import io.granary.resp.RequestEncoder;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Primaries that send invalid data. The replica logs the reason, connects again, and keeps its old data. */
@Tag("system")
class BadPrimariesTest {

    private static final String MARK = "m".repeat(40);
    private static final String FULL = "+FULLRESYNC " + ID + " 100\r\n";
    private static final byte[] RDB = rdb(0);
    private static final Map<String, String> OLD = Map.of("0 old", "data, -1");

    /** @param selected the database in which the stream continues */
    private static byte[] rdb(int selected) {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        try (RdbWriter writer = new RdbWriter(Channels.newChannel(file), RdbWriter.VERSION_MIN, false, true);
                Arena arena = Arena.ofConfined()) {
            writer.begin(new RdbOrigin("7.4.1", 1, 1, new RdbOrigin.ReplicationPoint(ID, 100, selected), false));
            writer.database(0, 100, 0);
            for (int i = 0; i < 100; i++) {
                MemorySegment key = arena.allocateFrom(ValueLayout.JAVA_BYTE, ascii("new" + i));
                writer.string(key, 0, key.byteSize(), key, 0, key.byteSize(), -1);
            }
            writer.end();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
        return file.toByteArray();
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static byte[] flipped(double place) {
        byte[] broken = RDB.clone();
        broken[(int) (place * (RDB.length - 1))] ^= 0x10;
        return broken;
    }

    /** After the handshake, the primary sends a snapshot that begins with its length. */
    private static Script snapshot(byte[] rdb) {
        return dialogue -> {
            dialogue.untilPsync();
            dialogue.say(FULL + "$" + rdb.length + "\r\n").say(rdb).listen();
        };
    }

    private static Script answer(String answer) {
        return dialogue -> {
            dialogue.untilPsync();
            dialogue.say(answer).listen();
        };
    }

    /** @param reason what the replica logs */
    private record Bad(String name, String reason, Script script) {}

    private static Stream<Bad> beforeTheStream() {
        return Stream.of(
                new Bad("a web server", "Error reply to PING from master: 'HTTP/1.1 400 Bad Request'",
                        dialogue -> dialogue.say("HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n").listen()),
                new Bad("garbage", "no Redis answers like this", dialogue -> dialogue.say("\0".repeat(10_000)).listen()),
                new Bad("no word", "Timeout connecting to the MASTER...", ScriptedPrimary.Dialogue::listen),
                new Bad("no more after PSYNC", "Timeout connecting to the MASTER...", answer("")),
                new Bad("closes at once", "the connection was closed by the master", _ -> { }),
                new Bad("an error", "Master does not support PSYNC or is in error state (reply: -ERR nonsense)",
                        answer("-ERR nonsense\r\n")),
                new Bad("wrong id", "Master replied with wrong +FULLRESYNC syntax", answer("+FULLRESYNC 0123 100\r\n")),
                new Bad("wrong offset", "Master replied with wrong +FULLRESYNC syntax", answer("+FULLRESYNC " + ID + " x\r\n")),
                new Bad("goes on with a wrong id", "Unexpected reply to PSYNC", answer("+CONTINUE 0123\r\n")),
                new Bad("error for a snapshot", "MASTER aborted replication with an error", answer(FULL + "-ERR no disk\r\n")),
                new Bad("no snapshot", "Bad protocol from MASTER", answer(FULL + "*1\r\n$4\r\nPING\r\n")),
                new Bad("nonsense for a length", "Bad protocol from MASTER", answer(FULL + "$-5\r\n")),
                new Bad("huge length, little data", "Timeout receiving bulk data from MASTER",
                        answer(FULL + "$9000000000000000\r\nREDIS0009")),
                new Bad("silent snapshot", "Timeout receiving bulk data from MASTER", answer(FULL)),
                new Bad("empty snapshot", "Failed trying to load the MASTER synchronization DB", answer(FULL + "$0\r\n")),
                new Bad("no RDB", "this is no RDB", snapshot(ascii("HELLO WORLD, I AM NO RDB AT ALL"))),
                new Bad("broken at the beginning", "Failed trying to load", snapshot(flipped(0.02))),
                new Bad("broken in the middle", "Failed trying to load", snapshot(flipped(0.5))),
                new Bad("broken near the end", "Failed trying to load", snapshot(flipped(0.97))),
                new Bad("wrong checksum", "the checksum is wrong", snapshot(flipped(1))),
                new Bad("too short", "Failed trying to load", snapshot(Arrays.copyOf(RDB, RDB.length - 5))),
                new Bad("too long", "bytes after the end of the RDB", snapshot(Arrays.copyOf(RDB, RDB.length + 5))),
                new Bad("a type of another kind", "list", snapshot(withList())),
                new Bad("a new type", "the unknown type 99 at key 'k'", snapshot(ascii("REDIS0099c\1k"))),
                new Bad("closed in the middle", "the connection was closed by the master", dialogue -> {
                    dialogue.untilPsync();
                    dialogue.say(FULL + "$" + RDB.length + "\r\n").say(Arrays.copyOf(RDB, RDB.length / 2));
                }),
                new Bad("closed before the mark", "the connection was closed by the master", dialogue -> {
                    dialogue.untilPsync();
                    dialogue.say(FULL + "$EOF:" + MARK + "\r\n").say(RDB);
                }),
                new Bad("mark too early", "Failed trying to load", dialogue -> {
                    dialogue.untilPsync();
                    dialogue.say(FULL + "$EOF:" + MARK + "\r\n").say(Arrays.copyOf(RDB, RDB.length / 2)).say(MARK).listen();
                }),
                new Bad("mark too late", "bytes after the end of the RDB", dialogue -> {
                    dialogue.untilPsync();
                    dialogue.say(FULL + "$EOF:" + MARK + "\r\n").say(RDB).say("more" + MARK).listen();
                }));
    }

    /** An RDB with a string, followed by a list of one element in the format of Redis 7. */
    private static byte[] withList() {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        file.writeBytes(("REDIS0010" + "\u00fe\0" + "\0\1a\1b" + "\u0012\1l\1\2\7\u000b\0\0\0\1\0\u0081x\2\u00ff" + "\u00ff")
                .getBytes(StandardCharsets.ISO_8859_1));
        file.writeBytes(new byte[8]);
        return file.toByteArray();
    }

    @Simulated
    void nothingIsTakenFromThem() {
        try (Peer replica = Peer.start(Kind.GRANARY, "--repl-timeout", "1")) {
            replica.ask("SET", "old", "data");
            beforeTheStream().forEach(bad -> nothingIsTaken(replica, bad));
        }
    }

    @Simulated
    void theOldDataMakeNoRoomForABadSnapshot() {
        try (Peer replica = Peer.start(Kind.GRANARY, "--repl-timeout", "1", "--repl-diskless-load", "disabled")) {
            replica.ask("SET", "old", "data");
            beforeTheStream().filter(bad -> bad.name().matches("(broken|wrong check|too|a type|a new|mark|closed b).*"))
                    .forEach(bad -> nothingIsTaken(replica, bad));
            assertThat(replica.log()).doesNotContain("Flushing old data", "there are no data now");
        }
    }

    private static void nothingIsTaken(Peer replica, Bad bad) {
        try (ScriptedPrimary primary = new ScriptedPrimary(bad.script())) {
            int logged = replica.log().length();
            replica.follow(primary.port());
            await(bad.name()).until(() -> primary.connections() >= 2 && replica.log().substring(logged).contains(bad.reason()));
            assertThat(replica.data()).as(bad.name()).isEqualTo(OLD);
            assertThat(replica.linkIsUp()).as(bad.name()).isFalse();
        } finally {
            replica.lead();
        }
    }

    // ---- errors in the replication stream ----

    private static String request(String... words) {
        return new String(RequestEncoder.encode(words), StandardCharsets.ISO_8859_1);
    }

    /**
     * The primary sends a valid snapshot and then this stream. The replica must log the reason, connect again, and send {@code wish} as
     * its PSYNC request.
     */
    private void afterTheStream(String stream, String reason, String wish) {
        try (Peer node = Peer.start(Kind.GRANARY);
                ScriptedPrimary primary = new ScriptedPrimary(dialogue -> {
                    dialogue.untilPsync();
                    dialogue.say(FULL + "$" + RDB.length + "\r\n").say(RDB).say(stream).listen();
                })) {
            StringBuffer wishes = new StringBuffer();
            primary.script(dialogue -> {
                wishes.append(String.join(" ", dialogue.untilPsync())).append('\n');
                dialogue.listen();
            });
            node.follow(primary.port());
            await().until(() -> node.log().contains(reason) && wishes.indexOf("\n") > 0);
            assertThat(node.log().contains("== CRITICAL == This replica is sending an error to its master: 'ERR "))
                    .isEqualTo(wish.equals(next(GOOD)) || reason.contains("has failed"));
            assertThat(wishes.toString().lines().findFirst()).hasValue(wish);
            assertThat(node.data()).hasSize(101).containsEntry("0 good", "yes, -1").containsEntry("0 new7", "new7, -1");
        }
    }

    private static final String GOOD = request("SET", "good", "yes");

    private static String next(String applied) {
        return "PSYNC " + ID + " " + (100 + applied.length() + 1);
    }

    @Test
    void aCommandThatDoesNotExistHereEndsTheStreamInFrontOfIt() {
        afterTheStream(GOOD + request("NEWCOMMAND", "list", "x") + request("SET", "never", "x"),
                "unknown command 'NEWCOMMAND'", next(GOOD));
    }

    @Test
    void aTransactionWithAnUnknownCommandIsNotBegun() {
        afterTheStream(
                GOOD + request("MULTI") + request("SET", "never", "x") + request("NEWCOMMAND", "list", "x") + request("EXEC"),
                "unknown command 'NEWCOMMAND'", next(GOOD));
    }

    @Test
    void aRequestWithTooFewArgumentsEndsTheStream() {
        afterTheStream(GOOD + request("SET", "never"), "wrong number of arguments", next(GOOD));
    }

    @Test
    void aDatabaseThatDoesNotExistHereEndsTheStreamInFrontOfIt() {
        afterTheStream(GOOD + request("SELECT", "99") + request("SET", "never", "x"), "DB index is out of range", next(GOOD));
    }

    @Test
    void aStreamMayContinueInADatabaseThatDoesNotExistHereUntilItChangesSomethingThere() {
        byte[] rdb = rdb(99);
        String stream = request("PING") + request("SELECT", "0") + GOOD;
        try (Peer node = Peer.start(Kind.GRANARY);
                ScriptedPrimary primary = new ScriptedPrimary(dialogue -> {
                    dialogue.untilPsync();
                    dialogue.say(FULL + "$" + rdb.length + "\r\n").say(rdb).say(stream).listen();
                })) {
            node.follow(primary.port());
            node.awaitLink();
            await().until(() -> node.data().containsKey("0 good"));
            primary.script(dialogue -> {
                dialogue.untilPsync();
                dialogue.say(FULL + "$" + rdb.length + "\r\n").say(rdb).say(GOOD + GOOD).listen();
            });
            node.lead();
            node.ask("FLUSHALL");
            node.follow(primary.port());
            await().until(() -> node.log().contains("DB index is out of range"));
            assertThat(node.data()).hasSize(100);
        }
    }

    @Test
    void bytesThatAreNoRequestNeedEverythingAnew() {
        afterTheStream(GOOD + "*1\r\n+nonsense\r\n", "the master's stream cannot be applied", "PSYNC ? -1");
    }

    @Test
    void aStreamOfTextLinesIsNone() {
        afterTheStream(GOOD + "SET never x\r\n", "inline form", "PSYNC ? -1");
    }

    @Test
    void anErrorAmongTheRequestsIsQuoted() {
        afterTheStream(GOOD + "-ERR out of\tmemory\r\n", "inline form: '-ERR out of?memory'", "PSYNC ? -1");
    }

    @Test
    void aTransactionThatIsCutIsNotBegun() {
        String half = GOOD + request("MULTI") + request("SET", "never", "x");
        try (Peer node = Peer.start(Kind.GRANARY);
                ScriptedPrimary primary = new ScriptedPrimary(dialogue -> {
                    dialogue.untilPsync();
                    dialogue.say(FULL + "$" + RDB.length + "\r\n").say(RDB).say(half);
                    while (dialogue.acknowledged() != 100 + GOOD.length()) {
                        // the first acknowledgements have smaller offsets
                    }
                })) {
            StringBuffer wish = new StringBuffer();
            primary.script(dialogue -> {
                wish.append(String.join(" ", dialogue.untilPsync()));
                dialogue.say("+CONTINUE\r\n" + request("MULTI") + request("SET", "a", "1") + request("EXEC")).listen();
            });
            node.follow(primary.port());
            await().until(() -> node.text("EXISTS", "a").equals("1"));
            assertThat(wish.toString()).isEqualTo(next(GOOD));
            assertThat(node.data()).hasSize(102).doesNotContainKey("0 never");
        }
    }

    @Test
    void messagesForSubscribersArePassedOnAndChangeNothing() {
        String stream = request("PUBLISH", "__sentinel__:hello", "x") + request("MULTI") + request("SET", "a", "1")
                + request("PUBLISH", "news", "x") + request("EXEC") + request("SPUBLISH", "news", "x") + GOOD;
        try (Peer node = Peer.start(Kind.GRANARY); Peer behind = Peer.start(Kind.GRANARY);
                ScriptedPrimary primary = new ScriptedPrimary(dialogue -> {
                    dialogue.untilPsync();
                    dialogue.say(FULL + "$" + RDB.length + "\r\n").say(RDB).say(stream).listen();
                })) {
            behind.follow(node.port());
            node.follow(primary.port());
            await().until(() -> behind.text("EXISTS", "good").equals("1"));
            assertThat(node.offset()).isEqualTo(100 + stream.length());
            assertThat(behind.offset()).isEqualTo(100 + stream.length());
            assertThat(behind.text("GET", "a")).isEqualTo("1");
            assertThat(primary.connections()).isEqualTo(1);
        }
    }

    @Test
    void aWriteThatFailsEndsTheStreamInFrontOfIt() {
        afterTheStream(GOOD + request("INCR", "good") + request("SET", "never", "x"),
                "'incr' has failed: ERR value is not an integer", next(GOOD));
        afterTheStream(GOOD + request("SET", "good", "x", "NONSENSE", "1"), "'set' has failed: ERR syntax error", next(GOOD));
    }

    @Test
    void aTransactionThatFailsInTheMiddleNeedsEverythingAnew() {
        afterTheStream(GOOD + request("MULTI") + request("SET", "good", "yes") + request("INCR", "good") + request("EXEC"),
                "'exec' has failed: ERR value is not an integer", "PSYNC ? -1");
    }

    /**
     * One example is CLUSTER SETSLOT. Valkey 8 sends it to its replicas, and it fails there if the bus has already delivered the change.
     */
    @Test
    void anErrorOfACommandThatWritesNothingIsToldAndTheStreamGoesOn() {
        String stream = request("CLUSTER", "SETSLOT", "1", "STABLE") + GOOD;
        try (Peer node = Peer.start(Kind.GRANARY);
                ScriptedPrimary primary = new ScriptedPrimary(dialogue -> {
                    dialogue.untilPsync();
                    dialogue.say(FULL + "$" + RDB.length + "\r\n").say(RDB).say(stream).listen();
                })) {
            node.follow(primary.port());
            await().until(() -> node.text("EXISTS", "good").equals("1"));
            assertThat(node.log()).contains("== CRITICAL == This replica is sending an error to its master: "
                    + "'ERR This instance has cluster support disabled' after processing the command 'cluster|setslot'");
            assertThat(node.offset()).isEqualTo(100 + stream.length());
        }
    }

    /** The replica waits longer before each attempt, because a full sync is expensive for the primary. */
    @Simulated
    void whatAskingAgainDoesNotMendIsTriedEverMoreSeldom() {
        try (Peer node = Peer.start(Kind.GRANARY);
                ScriptedPrimary primary = new ScriptedPrimary(snapshot(flipped(0.5)))) {
            node.follow(primary.port());
            await().until(() -> node.log().contains("Trying again in 1000 ms"));
            assertThat(node.log()).containsSubsequence(
                    "Trying again in 250 ms", "Trying again in 500 ms", "Trying again in 1000 ms");
        }
    }

    @Simulated
    void aPrimaryThatFallsSilentIsGivenUp() {
        try (Peer node = Peer.start(Kind.GRANARY, "--repl-timeout", "1");
                ScriptedPrimary primary = new ScriptedPrimary(snapshot(RDB))) {
            node.follow(primary.port());
            await().until(() -> node.log().contains("MASTER timeout: no data nor PING received...")
                    && primary.connections() > 1);
        }
    }

    /** The load takes five seconds. A primary may send nothing until the replica has acknowledged its snapshot. */
    @Simulated
    void theTimeOfALoadDoesNotCountAsSilence() {
        try (Peer node = Peer.start(Kind.GRANARY, "--repl-timeout", "3", "--key-load-delay", "50000");
                ScriptedPrimary primary = new ScriptedPrimary(snapshot(RDB))) {
            node.follow(primary.port());
            await().until(node::linkIsUp);
            Pause.ms(1500);
            assertThat(node.log()).doesNotContain("MASTER timeout");
        }
    }

    /** Many clients wait while {@code loading} is 1. Here they would wait although the old data is available. */
    @Test
    void aLoadBesideTheOldDataIsNotToldAsOneThatClientsWaitFor() {
        byte[] half = Arrays.copyOf(RDB, RDB.length / 2);
        try (Peer node = Peer.start(Kind.GRANARY);
                ScriptedPrimary primary = new ScriptedPrimary(dialogue -> {
                    dialogue.untilPsync();
                    dialogue.say(FULL + "$" + RDB.length + "\r\n").say(half).listen();
                })) {
            node.ask("SET", "old", "data");
            node.follow(primary.port());
            await().until(() -> node.info("persistence").get("async_loading").equals("1"));
            assertThat(node.info("persistence")).containsEntry("loading", "0").containsKey("loading_start_time");
            assertThat(node.data()).isEqualTo(OLD);
        }
    }

    @Test
    void theQuestionHowFarIsAnsweredBehindWhatWasApplied() {
        String asked = GOOD + request("REPLCONF", "GETACK", "*");
        StringBuffer answers = new StringBuffer();
        try (Peer node = Peer.start(Kind.GRANARY);
                ScriptedPrimary primary = new ScriptedPrimary(dialogue -> {
                    dialogue.untilPsync();
                    dialogue.say("\n\n" + FULL + "\n$EOF:" + MARK + "\r\n").say(RDB).say(MARK);
                    answers.append(dialogue.acknowledged()).append(' ');
                    dialogue.say(asked);
            answers.append(dialogue.acknowledgedAfter(100)).append(' ');
                    dialogue.listen();
                })) {
            node.follow(primary.port());
            await().until(() -> answers.indexOf(" ", 4) > 0);
            assertThat(answers.toString()).isEqualTo("100 " + (100 + asked.length()) + ' ');
        }
    }

    @Test
    void questionsThatComeTogetherAreAnsweredOnceBehindTheLast() {
        String asked = request("REPLCONF", "GETACK", "*") + GOOD + request("REPLCONF", "GETACK", "*");
        StringBuffer answers = new StringBuffer();
        try (Peer node = Peer.start(Kind.GRANARY);
                ScriptedPrimary primary = new ScriptedPrimary(dialogue -> {
                    dialogue.untilPsync();
                    dialogue.say(FULL + "$EOF:" + MARK + "\r\n").say(RDB).say(MARK);
                    dialogue.acknowledged();
                    dialogue.say(asked);
            answers.append(dialogue.acknowledgedAfter(100));
                    dialogue.listen();
                })) {
            node.follow(primary.port());
            await().until(() -> !answers.isEmpty());
            assertThat(answers.toString()).isEqualTo(Integer.toString(100 + asked.length()));
        }
    }
}
