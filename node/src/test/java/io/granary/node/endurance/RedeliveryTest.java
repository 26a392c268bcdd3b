package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import io.granary.slots.Slot;
import io.granary.slots.SlotTags;
import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** An element returns to its queue if the reply to its pop does not arrive, and only then. */
@Tag("system")
class RedeliveryTest {

    private static final int NODE_TIMEOUT_MS = 1000;
    /** Longer than any step of a redelivery. */
    private static final int SETTLE_MS = 3000;
    /** Long enough for a pop to reach the replicas and their disks. */
    private static final int POP_MS = 200;
    /** Longer than a planned change waits for a client that does not read. */
    private static final int SLOW_SYNC_MS = 1500;
    /** Longer than a node waits for the acknowledgement of a reply. */
    private static final int SILENCE_MS = 15_000;

    private final List<Connection> workers = new ArrayList<>();
    private DurableCluster cluster;
    private JvmNode primary;
    private List<JvmNode> replicas;

    @BeforeEach
    void start() {
        cluster = Shape.ONE_SHARD.start(NODE_TIMEOUT_MS, "--repl-backlog-size", "1mb", "--enable-debug-command", "yes");
        primary = cluster.p1;
        replicas = List.of(cluster.node(1), cluster.node(2));
        assertThat(primary.ask("RPUSH", "{b}list", "a", "b", "c", "d")).isEqualTo("4");
    }

    @AfterEach
    void stop() {
        workers.forEach(Connection::close);
        cluster.close();
    }

    private Connection worker(int port) {
        Connection worker = Connection.raw(port);
        workers.add(worker);
        assertThat(worker.cli("PING")).isEqualTo("PONG");
        return worker;
    }

    /** Each request runs on a connection of its own and is confirmed, but the network holds its reply back. */
    private void popWithoutReplies(String... requests) {
        List<Connection> own = Stream.of(requests).map(_ -> worker(primary.port())).toList();
        primary.host().cutTowards(Simulation.outside());
        for (int i = 0; i < requests.length; i++) {
            own.get(i).send(requests[i] + "\r\n");
            Pause.ms(POP_MS);
        }
    }

    private void losePower(List<JvmNode> nodes) {
        DurableCluster.fail(nodes, true);
        primary.host().healTowards(Simulation.outside());
    }

    private void awaitSuccessor() {
        cluster.await("a replica takes over", () -> replicas.stream().anyMatch(each -> each.view().isMine(DurableCluster.SLOT)));
    }

    private static String cli(int port, String request) {
        try (Connection client = Connection.raw(port)) {
            return client.cli(request.split(" ", -1)).replaceAll("\\d+\\) |\"", "").replace('\n', ' ');
        }
    }

    private String atOwner(String request) {
        return cli(cluster.owner().port(), request);
    }

    private String settledList() {
        Pause.ms(SETTLE_MS);
        return atOwner("LRANGE {b}list 0 -1");
    }

    @Simulated
    void aSuccessorReturnsEachElementToItsPlace() {
        primary.ask("ZADD", "{b}set", "-inf", "low", "0.1", "middle", "2", "high");
        primary.ask("RPUSH", "{b}brief", "x");
        primary.ask("EXPIRE", "{b}brief", "1000");
        popWithoutReplies("LPOP {b}list", "BLPOP {b}list 0", "RPOP {b}list 2", "ZPOPMIN {b}set 2", "BZPOPMAX {b}set 0",
                "MULTI\r\nLMPOP 1 {b}brief LEFT\r\nEXEC");
        assertThat(cli(replicas.getFirst().port(), "DBSIZE")).as("keys at a replica").isEqualTo("(integer) 0");
        losePower(List.of(primary));
        awaitSuccessor();

        assertThat(settledList()).isEqualTo("a b c d");
        assertThat(atOwner("ZRANGE {b}set 0 -1 WITHSCORES")).isEqualTo("low -inf middle 0.1 high 2");
        assertThat(atOwner("TTL {b}brief")).matches("\\(integer\\) 9\\d\\d");
        assertThat(atOwner("DBSIZE")).isEqualTo("(integer) 3");
    }

    @Simulated
    void aSuccessorRepeatsNoPopWhoseReplyHasArrived() {
        Connection worker = worker(primary.port());
        assertThat(worker.cli("LPOP", "{b}list")).contains("a");
        Pause.ms(POP_MS);
        assertThat(worker.cli("LPOP", "{b}list")).contains("b");
        primary.host().cutTowards(Simulation.outside());
        worker.request("LPOP", "{b}list");
        Pause.ms(POP_MS);
        losePower(List.of(primary));
        awaitSuccessor();
        assertThat(settledList()).isEqualTo("c d");
    }

    @Simulated
    void theRecordsSurviveAPowerCutInTheLogAndInARewrittenFile() {
        List<Connection> operators = cluster.nodes().stream().map(node -> worker(node.port())).toList();
        Connection later = worker(primary.port());
        popWithoutReplies("LPOP {b}list");
        operators.forEach(each -> each.request("BGREWRITEAOF"));
        Pause.ms(SETTLE_MS);
        later.request("LPOP", "{b}list");
        Pause.ms(POP_MS);
        losePower(cluster.nodes());
        cluster.startAllBut(List.of());
        cluster.awaitCountedReplicas();
        assertThat(cluster.owner().ask("INFO", "persistence")).contains("rdb_last_load_keys_loaded:1");
        assertThat(settledList()).isEqualTo("a b c d");
    }

    @Simulated
    void aRewriteWithoutTheRdbPreambleKeepsTheRecords() {
        assertThat(primary.ask("CONFIG", "SET", "aof-use-rdb-preamble", "no")).isEqualTo("OK");
        List<Connection> operators = cluster.nodes().stream().map(node -> worker(node.port())).toList();
        popWithoutReplies("LPOP {b}list");
        operators.forEach(each -> each.request("BGREWRITEAOF"));
        Pause.ms(SETTLE_MS);
        losePower(cluster.nodes());
        cluster.startAllBut(List.of());
        cluster.awaitCountedReplicas();
        assertThat(settledList()).isEqualTo("a b c d");
    }

    @Simulated
    void largePopsSurviveARewriteAndAPowerCut() {
        String large = "x".repeat(2 << 20);
        List<String> members = IntStream.range(0, 3000).mapToObj(Integer::toString).toList();
        Connection producer = worker(primary.port());
        producer.cli("RPUSH", "{b}large", large, "small");
        producer.cli(Stream.concat(Stream.of("RPUSH", "{b}many"), members.stream()).toArray(String[]::new));
        producer.cli(Stream.concat(Stream.of("ZADD", "{b}set"), members.stream().flatMap(each -> Stream.of(each, each)))
                .toArray(String[]::new));
        List<Connection> operators = cluster.nodes().stream().map(node -> worker(node.port())).toList();
        popWithoutReplies("LPOP {b}large 2", "RPOP {b}many 2999", "ZPOPMIN {b}set 3000");
        operators.forEach(each -> each.request("BGREWRITEAOF"));
        Pause.ms(SETTLE_MS);
        losePower(cluster.nodes());
        cluster.startAllBut(List.of());
        cluster.awaitCountedReplicas();
        Pause.ms(SETTLE_MS);

        assertThat(atOwner("LRANGE {b}large 0 -1").equals(large + " small")).as("the large element is back").isTrue();
        assertThat(atOwner("LRANGE {b}many 0 -1").strip().split(" +", -1)).containsExactlyElementsOf(members);
        assertThat(atOwner("ZRANGE {b}set 0 -1").strip().split(" +", -1)).containsExactlyElementsOf(members);
    }

    @Simulated
    void anElementReturnsWhenTheFullDisksHaveSpaceAgain() {
        Connection impatient = worker(primary.port());
        cluster.nodes().forEach(node -> node.disk().full(true));
        impatient.request("LPOP", "{b}list");
        Pause.ms(POP_MS);
        impatient.close();
        Pause.ms(3 * SETTLE_MS);
        cluster.nodes().forEach(node -> node.disk().full(false));
        cluster.awaitCountedReplicas();
        assertThat(settledList()).isEqualTo("a b c d");
    }

    @Simulated
    void nothingReturnsIntoADeletedQueue() {
        primary.ask("RPUSH", "{b}emptied", "x");
        popWithoutReplies("LPOP {b}list", "LPOP {b}emptied", "DEL {b}list", "UNLINK {b}emptied");
        losePower(List.of(primary));
        awaitSuccessor();
        Pause.ms(SETTLE_MS);
        assertThat(atOwner("DBSIZE")).isEqualTo("(integer) 0");
    }

    @Simulated
    void nothingReturnsIntoAnExpiredQueueThatIsNotReclaimedYet() {
        assertThat(primary.ask("DEBUG", "SET-ACTIVE-EXPIRE", "0")).isEqualTo("OK");
        assertThat(primary.ask("PEXPIRE", "{b}list", Integer.toString(SETTLE_MS))).isEqualTo("1");
        popWithoutReplies("LPOP {b}list");
        Pause.ms(SILENCE_MS);
        primary.host().healTowards(Simulation.outside());
        assertThat(atOwner("EXISTS {b}list")).isEqualTo("(integer) 0");
    }

    @Simulated
    void nothingReturnsAfterAFlush() {
        primary.ask("RPUSH", "{a}emptied", "x");
        popWithoutReplies("LPOP {b}list", "LPOP {a}emptied", "FLUSHALL");
        losePower(List.of(primary));
        awaitSuccessor();
        Pause.ms(SETTLE_MS);
        assertThat(atOwner("DBSIZE")).isEqualTo("(integer) 0");
    }

    @Simulated
    void theJobOfAWorkerThatHasGivenUpWakesAnotherOneOnAFullNode() {
        primary.ask("RPUSH", "{b}one", "job");
        Connection impatient = worker(primary.port());
        Connection patient = worker(primary.port());
        assertThat(primary.ask("CONFIG", "SET", "maxmemory", "1")).isEqualTo("OK");
        replicas.forEach(JvmNode::pause);
        assertThat(impatient.request("BRPOP", "{b}one", "0").isSilent(POP_MS)).isTrue();
        patient.request("BRPOP", "{b}one", "0");
        impatient.close();
        Pause.ms(POP_MS);
        replicas.forEach(JvmNode::resume);
        assertThat(patient.timeoutMs(SETTLE_MS).reply()).contains("job");
    }

    @Simulated
    void aPopThatIsAnsweredWithAnErrorKeepsItsElement() {
        Connection worker = worker(primary.port());
        replicas.forEach(JvmNode::pause);
        assertThat(worker.timeoutMs(10 * SETTLE_MS).cli("LPOP", "{b}list")).contains("UNCONFIRMED");
        replicas.forEach(JvmNode::resume);
        cluster.awaitCountedReplicas();
        assertThat(settledList()).isEqualTo("a b c d");
    }

    @Simulated
    void aClientThatReadsItsReplyAndLeavesRepeatsNothing() {
        int forwarding = openPort(replicas.getFirst());
        assertThat(cli(forwarding, "RPUSH {b}list a b c d")).isEqualTo("(integer) 4");
        for (int port : List.of(primary.port(), forwarding)) {
            assertThat(cli(port, "LPOP {b}list")).isEqualTo("a");
            Connection resetting = worker(port);
            assertThat(resetting.cli("LPOP", "{b}list")).contains("b");
            resetting.reset();
            Connection halfClosed = worker(port).request("LPOP", "{b}list");
            halfClosed.sendNoMore();
            assertThat(halfClosed.rest()).contains("c");
            Pause.ms(3 * SETTLE_MS);
            assertThat(cli(port, "LRANGE {b}list 0 -1")).isEqualTo("d");
        }
    }

    @Simulated
    void aForwardingNodeReportsReceiptsSoonAfterTheOwnerHasRefusedItsConnections() {
        Connection operator = worker(primary.port());
        assertThat(operator.cli("CONFIG", "SET", "maxclients", "1")).isEqualTo("OK");
        int forwarding = openPort(replicas.getFirst());
        assertThat(operator.cli("CONFIG", "SET", "maxclients", "1000")).isEqualTo("OK");
        assertThat(cli(forwarding, "RPUSH jobs a b c")).isEqualTo("(integer) 3");
        try (Connection pipelining = Connection.raw(forwarding)) {
            pipelining.send("LPOP jobs\r\nLPOP jobs\r\n");
            assertThat(pipelining.reply() + pipelining.reply()).contains("a", "b");
        }
        Pause.ms(3 * SETTLE_MS);
        assertThat(cli(forwarding, "LRANGE jobs 0 -1")).isEqualTo("c");
    }

    @Simulated
    void aForwardingNodeReportsAReceiptAfterItsConnectionsWereReset() {
        JvmNode forwarder = replicas.getFirst();
        int direct = openPort(primary);
        Connection worker = worker(openPort(forwarder)).request("BRPOP", "jobs", "0");
        Pause.ms(POP_MS);
        worker(direct).request("LPUSH", "jobs", "mail");
        assertThat(worker.reply()).contains("mail");
        forwarder.host().resetConnectionsWith(primary.host());
        Pause.ms(3 * SETTLE_MS);
        assertThat(cli(direct, "LLEN jobs")).isEqualTo("(integer) 0");
    }

    @Simulated
    void onlyAnAdministratorAtTheDataPortCanOpenAConnectionForReceipts() {
        assertThat(cli(openPort(primary), "CLUSTER STANDALONE 3 0 - -")).contains("cluster support disabled");
        assertThat(cli(openPort(replicas.getFirst()), "CLUSTER STANDALONE 3 0 - -")).contains("cluster support disabled");
        Connection client = worker(primary.port());
        assertThat(client.cli("ACL", "SETUSER", "worker", "on", ">secret", "~*", "+@all", "-@admin")).isEqualTo("OK");
        assertThat(client.cli("AUTH", "worker", "secret")).isEqualTo("OK");
        assertThat(client.cli("CLUSTER", "STANDALONE", "3", "0", "-", "-")).contains("NOPERM");
        assertThat(atOwner("CLUSTER STANDALONE 3 0 - -")).isEqualTo("OK");
    }

    @Simulated
    void aDeadBlockedWorkerDoesNotKeepTheNextJob() {
        int forwarding = openPort(replicas.getFirst());
        int other = openPort(replicas.getLast());
        worker(openPort(primary)).request("BRPOP", "jobs", "0");
        worker(forwarding).request("BRPOP", "jobs", "0");
        Pause.ms(POP_MS);
        List.of(primary, replicas.getFirst()).forEach(node -> node.host().cutTowards(Simulation.outside()));
        Connection live = worker(other);
        assertThat(live.cli("LPUSH", "jobs", "first", "second")).isEqualTo("(integer) 2");
        live.timeoutMs(10 * SETTLE_MS);
        assertThat(live.cli("BRPOP", "jobs", "20") + live.cli("BRPOP", "jobs", "20")).contains("first", "second");
    }

    @Simulated
    void aForwardingNodeThatHangsAndCrashesLosesNoJob() {
        JvmNode forwarder = replicas.getFirst();
        int forwarding = openPort(forwarder);
        int direct = openPort(primary);
        Connection served = worker(forwarding).request("BRPOP", "jobs", "0");
        Pause.ms(POP_MS);
        worker(forwarding).request("BRPOP", "jobs", "0");
        Pause.ms(POP_MS);
        cli(direct, "LPUSH jobs delivered");
        assertThat(served.reply()).contains("delivered");
        Pause.ms(POP_MS);

        forwarder.pause();
        cli(direct, "LPUSH jobs stuck");
        Pause.ms(POP_MS);
        forwarder.kill();
        Pause.ms(SETTLE_MS);
        assertThat(cli(direct, "LRANGE jobs 0 -1")).isEqualTo("stuck");
    }

    @Simulated
    void aForwardingNodeThatLosesPowerForGoodLosesNoJob() {
        int direct = openPort(primary);
        worker(openPort(replicas.getFirst())).request("BRPOP", "jobs", "0");
        Pause.ms(POP_MS);
        DurableCluster.fail(List.of(replicas.getFirst()), true);
        assertThat(cli(direct, "LPUSH jobs mail")).isEqualTo("(integer) 1");
        assertThat(worker(direct).timeoutMs(10 * SETTLE_MS).cli("BRPOP", "jobs", "20")).contains("mail");
    }

    @Simulated
    void theRequestOfAnotherThreadIsNoReceipt() {
        JvmNode forwarder = replicas.getFirst();
        int direct = openPort(primary);
        Connection shared = worker(openPort(forwarder));
        assertThat(shared.cli("LPUSH", "jobs", "mail")).isEqualTo("(integer) 1");
        forwarder.host().cutTowards(Simulation.outside());
        shared.request("RPOP", "jobs");
        Pause.ms(POP_MS);
        shared.request("PING");
        Pause.ms(POP_MS);
        DurableCluster.fail(List.of(forwarder), true);
        assertThat(worker(direct).timeoutMs(10 * SETTLE_MS).cli("BRPOP", "jobs", "20")).contains("mail");
    }

    @Simulated
    void aMonitorAtAReplicaSeesNoRecord() {
        Connection monitor = worker(replicas.getFirst().port());
        assertThat(monitor.cli("MONITOR")).isEqualTo("OK");
        assertThat(atOwner("LPOP {b}list")).isEqualTo("a");
        Pause.ms(POP_MS);
        assertThat(atOwner("SET {b}last 1")).isEqualTo("OK");
        StringBuilder seen = new StringBuilder();
        while (seen.indexOf("{b}last") < 0) {
            seen.append(monitor.reply());
        }
        assertThat(seen).contains("LPOP").doesNotContain("LPUSHX");
    }

    /** Returns the target. */
    private JvmNode openSlot() {
        JvmNode target = cluster.newMember("P2");
        cluster.awaitCountedReplicas();
        String slot = Integer.toString(DurableCluster.SLOT);
        assertThat(target.ask("CLUSTER", "SETSLOT", slot, "IMPORTING", primary.id().hex())).isEqualTo("OK");
        assertThat(primary.ask("CLUSTER", "SETSLOT", slot, "MIGRATING", target.id().hex())).isEqualTo("OK");
        return target;
    }

    @Simulated
    void anEmptiedQueueMovesKeyByKeyWithItsUndeliveredElements() {
        JvmNode target = openSlot();
        Connection operator = worker(primary.port());
        String slot = Integer.toString(DurableCluster.SLOT);
        popWithoutReplies("LPOP {b}list 4");
        operator.request("CLUSTER", "COUNTKEYSINSLOT", slot).request("CLUSTER", "GETKEYSINSLOT", slot, "10")
                .request("MIGRATE", "127.0.0.1", Integer.toString(target.port()), "{b}list", "0", "5000");
        Pause.ms(SETTLE_MS);
        primary.host().healTowards(Simulation.outside());

        assertThat(List.of(operator.reply(), operator.reply(), operator.reply())).containsExactly("(integer) 1", "1) \"{b}list\"", "OK");
        assertThat(operator.cli("CLUSTER", "COUNTKEYSINSLOT", slot)).isEqualTo("(integer) 0");
        assertThat(target.ask("CLUSTER", "SETSLOT", slot, "NODE", target.id().hex())).isEqualTo("OK");
        assertThat(cli(target.port(), "LRANGE {b}list 0 -1")).isEqualTo("a b c d");
    }

    @Simulated
    void aBlockedWorkerTakesNoElementThatIsOnItsWayToTheTarget() {
        JvmNode target = openSlot();
        Connection operator = worker(primary.port());
        Connection blocked = worker(primary.port());
        Connection moving = worker(primary.port());
        Connection neighbor = worker(primary.port());
        popWithoutReplies("LPOP {b}list 4");
        blocked.request("BLPOP", "{b}list", "0");
        moving.request("BRPOPLPUSH", "{b}list", "{b}list", "0");
        Pause.ms(POP_MS);
        target.disk().syncMs(SLOW_SYNC_MS);
        operator.request("MIGRATE", "127.0.0.1", Integer.toString(target.port()), "{b}list", "0", "5000");
        Pause.ms(SLOW_SYNC_MS);
        target.disk().syncMs(0);
        // its slot has the same lock
        neighbor.request("SET", "{" + new SlotTags().of(DurableCluster.SLOT ^ (Slot.COUNT / 2)) + "}", "1");
        Pause.ms(SETTLE_MS);
        primary.host().healTowards(Simulation.outside());

        assertThat(operator.reply() + neighbor.reply()).isEqualTo("OKOK");
        assertThat(blocked.isSilent(POP_MS) && moving.isSilent(POP_MS)).as("the workers still wait").isTrue();
    }

    @Simulated
    void aSlotStaysWhileItsElementsCannotReturn() {
        JvmNode target = cluster.newMember("P2");
        cluster.awaitCountedReplicas();
        Connection operator = worker(primary.port());
        String slot = Integer.toString(DurableCluster.SLOT);
        popWithoutReplies("LPOP {b}list");
        operator.request("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", target.id().hex())
                .request("CONFIG", "SET", "min-replicas-to-write", "3");
        Pause.ms(SETTLE_MS);
        assertThat(target.view().isMine(DurableCluster.SLOT)).as("the target has the slot").isFalse();
        operator.request("CONFIG", "SET", "min-replicas-to-write", "0");
        cluster.await(target + " has the slot", () -> target.view().isMine(DurableCluster.SLOT));
        assertThat(settledList()).isEqualTo("a b c d");
    }

    @Simulated
    void anEmptiedQueueStaysAtTheSourceUntilItsRepliesHaveArrived() {
        openSlot();
        Connection producer = worker(primary.port());
        popWithoutReplies("LPOP {b}list 4");
        producer.request("LLEN", "{b}list");
        Pause.ms(POP_MS);
        primary.host().healTowards(Simulation.outside());
        assertThat(producer.reply()).isEqualTo("(integer) 0");
        Pause.ms(SETTLE_MS);
        assertThat(producer.cli("LLEN", "{b}list")).contains("ASK");
    }

    @Simulated
    void theSuccessorOfASourceReturnsElementsIntoAnEmptiedQueue() {
        openSlot();
        popWithoutReplies("LPOP {b}list 4");
        losePower(List.of(primary));
        awaitSuccessor();
        assertThat(settledList()).isEqualTo("a b c d");
    }

    @Simulated
    void aRecordEndsWithAWarningIfAnOperatorGivesItsSlotAwayTooEarly() {
        JvmNode target = cluster.newMember("P2");
        cluster.awaitCountedReplicas();
        Connection operator = worker(primary.port());
        int logged = Simulation.lines().size();
        popWithoutReplies("LPOP {b}list 4");
        String slot = Integer.toString(DurableCluster.SLOT);
        assertThat(target.ask("CLUSTER", "SETSLOT", slot, "IMPORTING", primary.id().hex())).isEqualTo("OK");
        operator.request("CLUSTER", "SETSLOT", slot, "MIGRATING", target.id().hex());
        Pause.ms(POP_MS);
        assertThat(target.ask("CLUSTER", "SETSLOT", slot, "NODE", target.id().hex())).isEqualTo("OK");
        Simulation.awaitLogged("cannot return to its queue", logged);
        primary.host().healTowards(Simulation.outside());
        assertThat(primary.ask("DBSIZE")).isEqualTo("0");
    }

    @Simulated
    void migrateWaitsOnlyForThePopsOfItsOwnKeys() {
        JvmNode target = cluster.newMember("P2");
        cluster.awaitCountedReplicas();
        Connection operator = worker(primary.port());
        String slot = Integer.toString(DurableCluster.SLOT);
        assertThat(operator.cli("SET", "{b}other", "1")).isEqualTo("OK");
        assertThat(target.ask("CLUSTER", "SETSLOT", slot, "IMPORTING", primary.id().hex())).isEqualTo("OK");
        assertThat(operator.cli("CLUSTER", "SETSLOT", slot, "MIGRATING", target.id().hex())).isEqualTo("OK");
        popWithoutReplies("LPOP {b}list");
        for (String key : List.of("{b}other", "{b}list")) {
            operator.request("MIGRATE", "127.0.0.1", Integer.toString(target.port()), key, "0", "5000");
            Pause.ms(POP_MS);
            assertThat(target.ask("DBSIZE")).as("keys at the target after MIGRATE of " + key).isEqualTo("1");
        }
        primary.host().healTowards(Simulation.outside());
        Pause.ms(SETTLE_MS);
        assertThat(target.ask("DBSIZE")).isEqualTo("2");
    }

    @Simulated
    void aSlotMigrationTakesAnUndeliveredElementAlong() {
        JvmNode target = cluster.newMember("P2");
        cluster.awaitCountedReplicas();
        Connection operator = worker(primary.port());
        popWithoutReplies("LPOP {b}list");
        String slot = Integer.toString(DurableCluster.SLOT);
        operator.request("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", target.id().hex());
        cluster.await(target + " has the slot", () -> target.view().isMine(DurableCluster.SLOT));
        Pause.ms(SETTLE_MS);
        assertThat(cli(target.port(), "LRANGE {b}list 0 -1")).isEqualTo("a b c d");
    }

    @Simulated
    void aClientThatIsIdleAfterItsPopGetsNoRepetitionFromPlannedChanges() {
        JvmNode successor = replicas.getFirst();
        Connection operator = worker(successor.port());
        assertThat(worker(primary.port()).cli("LPOP", "{b}list")).contains("a");
        assertThat(operator.cli("CLUSTER", "FAILOVER")).isEqualTo("OK");
        awaitSuccessor();
        cluster.awaitCountedReplicas();
        assertThat(worker(successor.port()).cli("LPOP", "{b}list")).contains("b");
        successor.terminate();
        successor.start();
        cluster.awaitCountedReplicas();
        assertThat(settledList()).isEqualTo("c d");
    }

    @Simulated
    void aSlotMigrationWaitsForAReplyThatASlowDiskDelays() {
        JvmNode target = cluster.newMember("P2");
        cluster.awaitCountedReplicas();
        Connection worker = worker(primary.port());
        primary.disk().syncMs(SLOW_SYNC_MS);
        assertThat(worker.request("LPOP", "{b}list").isSilent(POP_MS)).isTrue();
        primary.disk().syncMs(0);
        assertThat(cluster.beginsMoveTo(target)).isTrue();
        assertThat(worker.timeoutMs(SETTLE_MS).reply()).contains("a");
        cluster.await(target + " has the slot", () -> target.view().isMine(DurableCluster.SLOT));
        assertThat(settledList()).isEqualTo("b c d");
    }

    @Simulated
    void aPlannedFailoverWaitsForAReplyThatASlowDiskDelays() {
        Connection worker = worker(primary.port());
        assertThat(worker.cli("LPOP", "{b}list")).contains("a");
        Pause.ms(POP_MS);
        primary.disk().syncMs(SLOW_SYNC_MS);
        assertThat(worker.request("LPOP", "{b}list").isSilent(POP_MS)).isTrue();
        primary.disk().syncMs(0);
        assertThat(replicas.getFirst().ask("CLUSTER", "FAILOVER")).isEqualTo("OK");
        assertThat(worker.timeoutMs(2 * SETTLE_MS).reply()).contains("b");
        awaitSuccessor();
        assertThat(settledList()).isEqualTo("c d");
    }

    /** The successor has seen no pop when it asks for the votes, so the lease of the primary ends before the reply is confirmed. */
    @Simulated
    void aPlannedFailoverRepeatsNoPopThatMissesTheLease() {
        Connection worker = worker(primary.port());
        Connection operator = worker(replicas.getFirst().port());
        assertThat(primary.ask("CONFIG", "SET", "cluster-node-timeout", "15000")).isEqualTo("OK");
        replicas.forEach(each -> each.host().delayMs(20));
        assertThat(worker.cli("SET", "{b}lease", "held")).isEqualTo("OK");
        primary.disk().syncMs(SLOW_SYNC_MS);
        operator.request("CLUSTER", "FAILOVER");
        Pause.ms(10);
        worker.request("LPOP", "{b}list");
        Pause.ms(POP_MS);
        primary.disk().syncMs(0);
        String reply = worker.timeoutMs(4 * SETTLE_MS).reply();
        awaitSuccessor();
        assertThat(reply).doesNotContain("MOVED");
        assertThat(settledList()).as("after the reply " + reply).isEqualTo(reply.equals("\"a\"") ? "b c d" : "a b c d");
    }

    @Simulated
    void aSlotMigrationRepeatsNoPopThatItCannotWaitFor() {
        JvmNode target = cluster.newMember("P2");
        cluster.awaitCountedReplicas();
        assertThat(primary.ask("CONFIG", "SET", "cluster-node-timeout", "15000")).isEqualTo("OK");
        Connection worker = worker(primary.port());
        primary.disk().syncMs(2 * SETTLE_MS);
        assertThat(worker.request("LPOP", "{b}list").isSilent(POP_MS)).isTrue();
        primary.disk().syncMs(0);
        assertThat(cluster.beginsMoveTo(target)).isTrue();
        String reply = worker.timeoutMs(4 * SETTLE_MS).reply();
        Pause.ms(SETTLE_MS);
        assertThat(settledList()).as("after the reply " + reply).isEqualTo(reply.equals("\"a\"") ? "b c d" : "a b c d");
    }

    private static int openPort(JvmNode node) {
        int port = NodePorts.next();
        assertThat(node.ask("CONFIG", "SET", "standalone-port", Integer.toString(port))).isEqualTo("OK");
        Pause.ms(POP_MS);
        return port;
    }
}
