package io.granary.gossip.nodesfile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.gossip.InSyncRecord;
import io.granary.gossip.Intact;
import io.granary.gossip.LogPosition;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.SlotGrant;
import io.granary.gossip.StoredRecords;
import io.granary.gossip.StoredVoters;
import io.granary.gossip.VoterList;
import io.granary.gossip.VoterMessage;
import io.granary.slots.SlotSet;
import io.granary.slots.kit.FreePorts;
import io.granary.slots.kit.RedisServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NodesFileTest {

    private static final NodeId ONE = new NodeId("1".repeat(40));
    private static final NodeId TWO = new NodeId("2".repeat(40));
    private static final NodeId THREE = new NodeId("3".repeat(40));
    private static final NodesFile FILE = file(12);
    private static final byte[] TEXT = FILE.text().getBytes(StandardCharsets.ISO_8859_1);

    private static NodesFile file(long lastVoteEpoch) {
        return new NodesFile(
                List.of(
                        new NodesFile.Entry(ONE, "127.0.0.1", 7000, 0, 17000, "", "", "", ONE.hex(),
                                Set.of(NodeFlag.MYSELF, NodeFlag.PRIMARY), null, 0, 0, 11, true,
                                SlotSet.of(0, 1, 2, 5, 16383)),
                        new NodesFile.Entry(TWO, "::1", 7001, 7101, 17001, "two.example.org", "second", "eu-1b", TWO.hex(),
                                Set.of(NodeFlag.PRIMARY, NodeFlag.FAIL), null, 1000, 2000, 12, false,
                                SlotSet.range(100, 200)),
                        new NodesFile.Entry(THREE, "", 0, 0, 0, "", "", "", TWO.hex(),
                                Set.of(NodeFlag.REPLICA, NodeFlag.NOADDR), TWO, 0, 0, 0, false, SlotSet.EMPTY)),
                Map.of(1, TWO),
                Map.of(150, TWO),
                12,
                lastVoteEpoch,
                Map.of(TWO, 11L, THREE, 12L),
                List.of(
                        new NodesFile.OpenHandOver(
                                NodesFile.OpenHandOver.Stage.IMPORT, ONE.hex(), SlotSet.of(100, 102, 103), TWO, 0),
                        new NodesFile.OpenHandOver(
                                NodesFile.OpenHandOver.Stage.GRANT, TWO.hex(), SlotSet.of(5), THREE, 12)),
                SlotSet.of(150, 160, 161),
                List.of(new SlotGrant(THREE, ONE.hex(), TWO, 13, SlotSet.of(7, 8))),
                Map.of(TWO, SlotSet.of(0, 2)),
                true,
                StoredVoters.NONE, null);
    }

    @Test
    void whatIsWrittenIsReadAgain() {
        assertEquals(new NodesFile.Loaded(FILE, null, Set.of()), NodesFile.load(TEXT, null));
    }

    @Test
    void theLinesAreThoseOfRedis() {
        List<String> lines = FILE.text().lines().toList();
        assertEquals(ONE + " 127.0.0.1:7000@17000,,tls-port=0,shard-id=" + ONE
                + " myself,master - 0 0 11 connected 0-2 5 16383 [1->-" + TWO + "] [150-<-" + TWO + "]", lines.get(0));
        assertEquals(TWO + " ::1:7001@17001,two.example.org,tls-port=7101,nodename=second,availability-zone=eu-1b,shard-id=" + TWO
                + " master,fail - 1000 2000 12 disconnected 100-200", lines.get(1));
        assertTrue(lines.get(3).startsWith("vars currentEpoch 12 lastVoteEpoch 12 contested " + TWO + ":11," + THREE
                + ":12 handovers import:" + ONE + ":" + TWO + ":0:100+102-103,grant:" + TWO + ":" + THREE
                + ":12:5 abandoned 150+160-161 grants " + THREE + ":" + ONE + ":" + TWO + ":13:7-8 arrivals " + TWO
                + ":0+2 newcomer yes crc32c "), lines.get(3));
    }

    @Test
    void aFileOfRedisServerIsRead() throws IOException {
        NodesFile file = ((NodesFile.Loaded) NodesFile.load(captured(), null)).file();
        assertEquals(2, file.nodes().size());
        assertEquals(5, file.currentEpoch());
        assertEquals("node-22256.example.org", file.myself().hostname());
        assertEquals("0-99", file.myself().slots().toString());
        assertEquals(27257, file.nodes().getFirst().busPort());
    }

    /** Valkey 8 has {@code client-ipv4} and {@code client-ipv6}, and later versions have more. */
    @Test
    void whatOnlyNewerVersionsOfRedisKnowIsSkipped() {
        String me = ONE + " 127.0.0.1:7000@17000,,tls-port=0,shard-id=" + TWO
                + ",client-ipv4=10.0.0.1,rack=a myself,master - 0 0 3 connected 0-5\n";
        var loaded = assertInstanceOf(NodesFile.Loaded.class,
                NodesFile.load(bytes(me + "vars currentEpoch 3 lastVoteEpoch 0 somethingNew 7\n"), null));
        assertEquals(Set.of("client-ipv4", "rack", "somethingNew"), loaded.skipped());
        assertEquals(TWO.hex(), loaded.file().myself().shard());
        assertEquals("0-5", loaded.file().myself().slots().toString());
    }

    @Test
    void whatAnEditorAddsToAFileChangesNothing() {
        for (String lineEnd : List.of("\r\n", "\r")) {
            byte[] edited = bytes("\u00ef\u00bb\u00bf" + FILE.text().replace("\n", lineEnd));
            assertEquals(new NodesFile.Loaded(FILE, null, Set.of()), NodesFile.load(edited, null));
        }
    }

    @Test
    void noFileMakesANewNodeAndAnEmptyOneIsRefused() {
        assertEquals(new NodesFile.Absent(), NodesFile.load(null, null));
        assertEquals(new NodesFile.Absent(), NodesFile.load(null, TEXT));
        assertInstanceOf(NodesFile.Refused.class, NodesFile.load(new byte[0], null));
        assertInstanceOf(NodesFile.Refused.class, NodesFile.load(new byte[0], new byte[0]));
    }

    @Test
    void anEmptyFileBesideAPreviousGenerationIsDamage() {
        var loaded = assertInstanceOf(NodesFile.Loaded.class, NodesFile.load(new byte[0], TEXT));
        assertEquals(FILE, loaded.file());
        assertTrue(loaded.previousGeneration());
    }

    @Test
    void aFileCutAnywhereIsNotBelieved() throws IOException {
        for (byte[] whole : List.of(TEXT, captured())) {
            // In a text without a checksum, the last byte is only the last line break. With a checksum, every byte is needed.
            int last = whole == TEXT ? whole.length - 1 : whole.length;
            for (int length = 1; length < last; length++) {
                NodesFile.Load load = NodesFile.load(Arrays.copyOf(whole, length), null);
                assertInstanceOf(NodesFile.Refused.class, load, "cut at " + length);
            }
        }
        assertNull(((NodesFile.Loaded) NodesFile.load(Arrays.copyOf(TEXT, TEXT.length - 1), null)).warning());
    }

    @Test
    @Tag("system")
    void aFileWithAnyBitChangedIsNotBelievedOrMeansTheSame() {
        for (int at = 0; at < TEXT.length; at++) {
            for (int bit = 0; bit < 8; bit++) {
                byte[] changed = TEXT.clone();
                changed[at] ^= (byte) (1 << bit);
                if (NodesFile.load(changed, null) instanceof NodesFile.Loaded loaded) {
                    assertEquals(FILE.lastVoteEpoch(), loaded.file().lastVoteEpoch());
                    assertEquals(FILE.currentEpoch(), loaded.file().currentEpoch());
                    assertEquals(FILE.nodes().subList(1, 3), loaded.file().nodes().subList(1, 3));
                    assertEquals(FILE.myself().slots(), loaded.file().myself().slots());
                    assertEquals(FILE.myself().configEpoch(), loaded.file().myself().configEpoch());
                    assertEquals(FILE.myself().port(), loaded.file().myself().port());
                }
            }
        }
    }

    @Test
    void damageFallsBackToThePreviousGenerationAndSaysSo() {
        byte[] previous = file(9).text().getBytes(StandardCharsets.ISO_8859_1);
        byte[] cut = Arrays.copyOf(TEXT, 300);
        var loaded = assertInstanceOf(NodesFile.Loaded.class, NodesFile.load(cut, previous));
        assertEquals(9, loaded.file().lastVoteEpoch());
        assertEquals("line 2: cut off", loaded.warning());
        assertEquals(
                new NodesFile.Refused("line 2: cut off; and in the previous generation: line 2: cut off"),
                NodesFile.load(cut, cut));
        assertEquals(new NodesFile.Refused("line 2: cut off; there is no previous generation"), NodesFile.load(cut, null));
    }

    @Test
    void anOperatorMayRewriteTheOwnAddressAndNothingElse() {
        String moved = FILE.text().replace("127.0.0.1:7000", "10.11.12.13:7000");
        var loaded = assertInstanceOf(NodesFile.Loaded.class, NodesFile.load(bytes(moved), null));
        assertEquals("10.11.12.13", loaded.file().myself().ip());
        assertEquals(
                new NodesFile.Refused("line 4: the checksum does not match; there is no previous generation"),
                NodesFile.load(bytes(FILE.text().replace("::1:7001", "::2:7001")), null));
    }

    /** Start scripts in containers edit the address, and may leave the name of a variable in its place. */
    @Test
    void aPlaceholderIsNoAddress() {
        String text = ONE + " ${POD_IP}:7000@17000 myself,master - 0 0 0 connected 0-9\n"
                + TWO + " <ip>:7001@17001 master - 0 0 1 connected 10-20\nvars currentEpoch 1 lastVoteEpoch 0\n";
        var loaded = assertInstanceOf(NodesFile.Loaded.class, NodesFile.load(bytes(text), null));
        assertEquals(List.of("", ""), loaded.file().nodes().stream().map(NodesFile.Entry::ip).toList());
        assertEquals(SlotSet.range(0, 9), loaded.file().myself().slots());
        assertEquals(7001, loaded.file().nodes().get(1).port());
    }

    @Test
    void contradictionsAreRefused() {
        String vars = "vars currentEpoch 1 lastVoteEpoch 0\n";
        String me = ONE + " :7000@17000 myself,master - 0 0 0 connected";
        refused("line 1: something follows the line with the epochs", vars + me + "\n", 2);
        refused("no node is marked as myself", me.replace("myself,", "") + "\n" + vars, 0);
        refused("line 2: node " + ONE + " for the second time", me + "\n" + me + "\n" + vars, 0);
        refused("line 2: slot 5 for the second time", me + " 5\n" + TWO + " :1@2 master - 0 0 0 connected 0-9\n" + vars, 0);
        refused("line 1: out of range: '16384'", me + " 16384\n" + vars, 0);
        refused("line 1: unknown flag 'hero'", me.replace("master", "hero") + "\n" + vars, 0);
        refused("line 1: open slot '[5->-" + ONE + "'", me + " [5->-" + ONE + "\n" + vars, 0);
        refused("line 2: not the line with the epochs", me + "\nvars currentEpoch 1\n", 0);
        refused("line 2: contest '" + TWO + "'", me + "\nvars currentEpoch 1 lastVoteEpoch 0 contested " + TWO + "\n", 0);
    }

    private static void refused(String reason, String text, int line) {
        String expected = line == 0 ? reason : reason.replace("line 1", "line " + line);
        assertEquals(
                new NodesFile.Refused(expected + "; there is no previous generation"),
                NodesFile.load(bytes(text), null));
    }

    @Test
    @Tag("system")
    void redisServerReadsOurFile(@TempDir Path directory) throws Exception {
        int port = FreePorts.next();
        Files.write(directory.resolve("nodes-" + port + ".conf"), TEXT);
        try (RedisServer redis = RedisServer.inCluster(directory, port)) {
            assertEquals(ONE.hex(), redis.ask("CLUSTER", "MYID").text());
            String nodes = redis.ask("CLUSTER", "NODES").text();
            assertTrue(nodes.contains("0-2 5 16383 [1->-" + TWO + "] [150-<-" + TWO + "]"), nodes);
            assertTrue(redis.ask("CLUSTER", "INFO").text().contains("cluster_current_epoch:12"));
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private static byte[] captured() throws IOException {
        try (var in = NodesFileTest.class.getResourceAsStream("/io/granary/gossip/nodesfile/nodes-redis-7.0.15.conf")) {
            return in.readAllBytes();
        }
    }

    /** Release 0.5 has to start with the file, and to drop the records. */
    @Test
    void inSyncRecordsNeedNoNewField() {
        InSyncRecord record = new InSyncRecord(TWO.hex(), 3, 2, Set.of(ONE, TWO), Set.of(ONE), new LogPosition(4, 300));
        for (List<InSyncRecord> records : List.of(List.<InSyncRecord>of(), List.of(record, record.closed()))) {
            NodesFile file = new NodesFile(FILE.nodes(), Map.of(), Map.of(), 12, 12, Map.of(), List.of(), SlotSet.EMPTY, List.of(),
                    Map.of(), true, StoredVoters.NONE, new StoredRecords(2, Intact.Mark.SYNCED, true, true, records));
            assertEquals(new NodesFile.Loaded(file, null, Set.of()), NodesFile.load(bytes(file.text()), null));
            assertThat(file.text()).containsPattern("lastVoteEpoch 12 newcomer \\S+ newcomer yes ");
        }
    }

    /** Release 0.7 skips a value of {@code newcomer} that it does not know, and rejects any other text in a record. */
    @Test
    void exclusionsNeedNoNewField() {
        InSyncRecord plain = new InSyncRecord(ONE.hex(), 3, 2, Set.of(ONE, TWO), Set.of(ONE), new LogPosition(4, 300));
        List<InSyncRecord> records = List.of(plain, plain.withExclusions(Map.of(TWO, new LogPosition(2, 70))), plain.closed());
        NodesFile file = new NodesFile(FILE.nodes(), Map.of(), Map.of(), 12, 12, Map.of(), List.of(), SlotSet.EMPTY, List.of(),
                Map.of(), true, StoredVoters.NONE, new StoredRecords(2, Intact.Mark.SYNCED, true, true, records));
        assertEquals(new NodesFile.Loaded(file, null, Set.of()), NodesFile.load(bytes(file.text()), null));
        assertThat(file.text()).containsPattern(" newcomer insync=[^: ]+ newcomer exclusions=," + TWO + ":2:70, newcomer yes ");
    }

    /** Release 0.4 refuses an unknown field, and takes the last value of {@code newcomer}. */
    @Test
    void onlyNamedVotersNeedANewField() {
        VoterList named = VoterList.FIRST.changingTo(List.of(ONE, TWO)).completed();
        VoterList leaving = named.changingTo(VoterList.OWNERS);
        VoterMessage.Ballot ballot = new VoterMessage.Ballot(3, TWO);
        for (VoterList list : List.of(VoterList.FIRST, named, leaving, leaving.completed())) {
            StoredVoters voters = new StoredVoters(list, ballot, new VoterMessage.Proposal(ballot, VoterList.OWNERS), List.of(TWO));
            NodesFile file = new NodesFile(
                    FILE.nodes(), Map.of(), Map.of(), 12, 12, Map.of(), List.of(), SlotSet.EMPTY, List.of(), Map.of(), true, voters, null);
            assertEquals(new NodesFile.Loaded(file, null, Set.of()), NodesFile.load(bytes(file.text()), null));
            assertThat(file.text()).containsPattern("lastVoteEpoch 12 " + (list.isNamed() ? "voters" : "newcomer") + " \\S+ newcomer yes ");
        }
    }
}
