package io.granary.node.endurance;

import static io.granary.node.endurance.DurableCluster.SLOT;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.NodeView;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/**
 * Sends the commands with which {@code redis-cli --cluster fix} repairs a slot that has half moved from P1 to P2. It gives the slot to the
 * node with the most keys before it moves the others. No node may report a key as missing after any command.
 */
@Tag("system")
class ReversedKeyMoveTest {

    private static final String NUMBER = Integer.toString(SLOT);
    private static final String MOVED = "{b}moved";
    private static final String LEFT = "{b}left";

    private DurableCluster cluster;
    private JvmNode p1;
    private JvmNode p2;

    private void start(String promise) {
        form(promise);
        cluster.newReplica("R1", p1);
        cluster.newReplica("R2", p2);
        moveHalf();
    }

    private void form(String promise) {
        cluster = new DurableCluster(Sweep.NODE_TIMEOUT_MS, "--cluster-promise", promise, "--cluster-databases", "2",
                "--cluster-shared", "");
        p1 = cluster.p1;
        p2 = cluster.p2;
    }

    private void moveHalf() {
        cluster.awaitCountedReplicas();
        KeyByKeyMove move = new KeyByKeyMove(cluster, p1, p2);
        assertThat(p1.accepts("MSET", MOVED, "100", LEFT, "100") && move.opens()).isTrue();
        assertThat(move.migrate(List.of(MOVED))).isEqualTo("OK");
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Simulated
    void theSourceGetsItsKeysBack() throws IOException {
        start("off");
        fix(p1, p2, MOVED);
    }

    @Simulated
    void theTargetTakesTheSlotBeforeAProtectedKey() throws IOException {
        start("off");
        assertThat(p1.ask("BLESS", "SET", LEFT, "NO-EVICT")).isEqualTo("1");
        fix(p2, p1, LEFT);
        assertThat(p2.ask("BLESS", "CLEAR", LEFT, "NO-EVICT")).isEqualTo("1");
    }

    @Simulated
    void theSourceGetsItsKeysBackWithAWriteQuorum() throws IOException {
        start("on");
        fix(p1, p2, MOVED);
    }

    @Simulated
    void theTargetTakesTheSlotBeforeItsKeys() throws IOException {
        start("off");
        fix(p2, p1, LEFT);
    }

    @Simulated
    void theTargetTakesTheSlotBeforeItsKeysWithAWriteQuorum() throws IOException {
        start("on");
        fix(p2, p1, LEFT);
    }

    @Simulated
    void theSuccessorOfTheNewOwnerStillKnowsWhereTheOtherKeysAre() throws IOException {
        start("on");
        JvmNode r2 = cluster.replicaOf(p2);
        assign(p2, p1, LEFT);
        p2.kill(false);
        cluster.await("R2 serves", () -> r2.ask("GET", MOVED).equals("100"));
        assertThat(r2.ask("GET", LEFT)).startsWith("ASK ");

        p2.start();
        cluster.await("P1 knows R2", () -> requireNonNull(p1.view().importingFrom(SLOT)).id().equals(r2.id()));
        fix(r2, p1, LEFT);
    }

    /** No node repeats the request that has closed a slot, and an open slot would refuse writes after the next failover. */
    @Simulated
    void aCancelledSlotStaysClosedAfterAPowerCut() throws IOException {
        start("on");
        fix(p1, p2, MOVED);
        assertThat(new KeyByKeyMove(cluster, p1, p2).opens()).isTrue();
        tell(p2, MOVED, "SETSLOT", NUMBER, "STABLE");
        tell(p1, MOVED, "SETSLOT", NUMBER, "STABLE");
        DurableCluster.fail(cluster.nodes(), true);
        cluster.startAllBut(List.of());

        cluster.awaitWhole();
        assertThat(cluster.owner().ask("INCR", MOVED)).isEqualTo("102");
    }

    /** The client has got its redirect before the repair began. */
    @Simulated
    void aLateClientDoesNotCreateAKeyThatHasReturned() throws IOException {
        start("off");
        assign(p1, p2, MOVED);
        send(p2, p1, MOVED);
        assertThat(asking(p2, "INCR", MOVED)).startsWith("MOVED ");
    }

    /** The client has got its redirect before the operator cancelled the migration. */
    @Simulated
    void aLateClientCreatesNoKeyAtTheTargetOfACancelledMigration() {
        form("off");
        assertThat(new KeyByKeyMove(cluster, p1, p2).opens()).isTrue();
        assertThat(p1.ask("INCR", MOVED)).startsWith("ASK ");
        assertThat(p1.accepts("CLUSTER", "SETSLOT", NUMBER, "STABLE")).isTrue();
        assertThat(p1.ask("INCR", MOVED)).isEqualTo("1");
        assertThat(asking(p2, "INCR", MOVED)).startsWith("MOVED ");
    }

    @Simulated
    void aLateClientCreatesNoKeyAtATargetWhoseLastKeyWasDeleted() {
        start("off");
        tell(p1, MOVED, "SETSLOT", NUMBER, "STABLE");
        assertThat(asking(p2, "DEL", MOVED)).isEqualTo("1");
        cluster.await("P1 closes the slot", () -> p1.view().settled());
        assertThat(asking(p2, "INCR", LEFT)).startsWith("MOVED ");
    }

    @Simulated
    void theSourceAwaitsTheKeysOfATargetThatOnlyItCannotReach() throws IOException {
        start("off");
        separatePrimaries();
        assign(p1, p2, MOVED);
        healPrimaries();
        finish(p1, p2, MOVED);
    }

    @Simulated
    void theTargetAwaitsTheKeysOfASourceThatOnlyItCannotReach() throws IOException {
        start("off");
        separatePrimaries();
        assign(p2, p1, LEFT);
        healPrimaries();
        finish(p2, p1, LEFT);
    }

    @Simulated
    void theSourceAwaitsTheKeysOfAFailedTargetThatHasAReplica() throws IOException {
        start("off");
        JvmNode r2 = cluster.replicaOf(p2);
        assertThat(r2.accepts("CONFIG", "SET", "cluster-replica-no-failover", "yes")).isTrue();
        p2.kill(false);
        cluster.awaitAbsenceOf(List.of(p2));
        tell(p1, MOVED, "SETSLOT", NUMBER, "STABLE");
        assertThat(r2.accepts("CLUSTER", "FAILOVER", "FORCE")).isTrue();
        cluster.await("P1 serves", () -> p1.ask("GET", LEFT).equals("100"));
        assertNotHidden(MOVED);
    }

    @Simulated
    void aSourceThatCannotLogInAtTheTargetRefusesToCloseTheSlot() throws IOException {
        form("off");
        moveHalf();
        setLogin(p1, "nobody", "wrong");
        assertThat(p1.ask("CLUSTER", "SETSLOT", NUMBER, "STABLE")).startsWith("ERR ").contains("WRONGPASS", "masterauth");
        assertThat(p1.ask("GET", MOVED)).startsWith("ASK ");
        setLogin(p1, "", "");
        fix(p1, p2, MOVED);
    }

    @Simulated
    void aTargetThatCannotLogInAtTheSourceAwaitsItsKeys() throws IOException {
        form("off");
        moveHalf();
        setLogin(p2, "nobody", "wrong");
        assign(p2, p1, LEFT);
        assertThat(Simulation.lines()).filteredOn(line -> line.text().contains("Slot " + SLOT + " stays open: "))
                .singleElement().satisfies(line -> assertThat(line.text()).contains("WRONGPASS", "masterauth"));
        setLogin(p2, "", "");
        finish(p2, p1, LEFT);
    }

    private static void setLogin(JvmNode node, String user, String password) {
        assertThat(node.accepts("CONFIG", "SET", "masteruser", user, "masterauth", password)).isTrue();
    }

    private void separatePrimaries() {
        DurableCluster.reject(p1, List.of(p2));
        cluster.await("both suspect each other", () -> !p1.view().reaches(p2.id()) && !p2.view().reaches(p1.id()));
    }

    private void healPrimaries() {
        p1.host().bothWays(Host::healTowards, Stream.of(p2.host()));
        cluster.await("both reach each other", () -> p1.view().reaches(p2.id()) && p2.view().reaches(p1.id()));
    }

    @Simulated
    void theHolderAcceptsNewKeysAgainAfterARestartOfTheOwner() throws IOException {
        form("off");
        moveHalf();
        returnOneOfTwoKeys();
        p1.kill(false);
        p1.start();
        awaitNewKeyAtTarget();
    }

    @Simulated
    void theHolderAcceptsNewKeysAgainAfterAFailoverOfTheOwner() throws IOException {
        start("off");
        returnOneOfTwoKeys();
        p1.kill(false);
        awaitNewKeyAtTarget();
    }

    @Simulated
    void aRefusedKeyDoesNotReverseAMigration() {
        start("off");
        assertThat(p2.ask("MIGRATE", "127.0.0.1", Integer.toString(p1.port()), MOVED, "0", "60000")).contains("ASK ");
        awaitNewKeyAtTarget();
    }

    private void returnOneOfTwoKeys() throws IOException {
        assertThat(asking(p2, "SET", "{b}other", "1")).isEqualTo("OK");
        assign(p1, p2, MOVED);
        send(p2, p1, MOVED);
    }

    private void awaitNewKeyAtTarget() {
        cluster.await("the owner redirects", () -> cluster.running().stream()
                .anyMatch(node -> node.ask("GET", "{b}new").startsWith("ASK ")));
        cluster.await("P2 accepts a new key", () -> asking(p2, "SET", "{b}new", "1").equals("OK"));
    }

    private static String asking(JvmNode node, String... words) {
        try (Connection client = Connection.to(node.port())) {
            client.ask("ASKING");
            return client.ask(words).text();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Simulated
    void aSourceThatHasClosedTheSlotKeepsItsKeys() throws IOException {
        start("off");
        closeAtSource();
        fix(p2, p1, LEFT);
    }

    @Simulated
    void aSourceThatHasClosedTheSlotKeepsItsKeysIfItIsTheFirstSlotOfTheTarget() throws IOException {
        form("on");
        p2 = cluster.newMember("P4");
        cluster.newReplica("R4", p2);
        moveHalf();
        closeAtSource();
        claim(p2, LEFT);
        cluster.await("P1 yields", () -> !p1.view().isMine(SLOT));
        release(p1, p2, LEFT);
        finish(p2, p1, LEFT);
    }

    @Simulated
    void aTargetClaimsItsFirstSlotAlthoughItsReplicaHasFailed() throws IOException {
        form("on");
        p2 = cluster.newMember("P4");
        cluster.newReplica("R4", p2);
        moveHalf();
        tell(p2, LEFT, "SETSLOT", NUMBER, "STABLE");
        cluster.replicaOf(p2).kill(false);
        addSlot(p2);
        cluster.await("P1 yields", () -> !p1.view().isMine(SLOT));
        assertNotHidden(LEFT);
    }

    @Simulated
    void aRestartOfTheTargetDoesNotAnnounceItsWithheldClaim() throws IOException {
        form("off");
        moveHalf();
        closeAtSource();
        tell(p2, LEFT, "SETSLOT", NUMBER, "STABLE");
        DurableCluster.reject(p1, List.of(p2));
        addSlot(p2);
        p2.kill(false);
        p1.host().bothWays(Host::healTowards, Stream.of(p2.host()));
        p2.start();
        cluster.await("both agree on the owner", () -> p2.isWell() && p1.view().isMine(SLOT) != p2.view().isMine(SLOT)
                && p2.view().owner(SLOT) != null);
        assertThat(p1.ask("GET", LEFT)).isEqualTo("100");
        fix(p2, p1, LEFT);
    }

    /** STABLE takes effect at once while the target's whole shard has failed. */
    private void closeAtSource() {
        List<JvmNode> shard = cluster.nodes().stream().filter(node -> node.primaryId().equals(p2.id().hex())).toList();
        List<JvmNode> others = cluster.nodes().stream().filter(node -> !shard.contains(node)).toList();
        shard.forEach(node -> assertThat(node.accepts("CONFIG", "SET", "cluster-replica-no-failover", "yes")).isTrue());
        shard.forEach(node -> DurableCluster.reject(node, others));
        cluster.await("the shard has failed", () -> p1.view().hasLostShardOf(requireNonNull(p1.view().node(p2.id()))));
        assertThat(p1.accepts("CLUSTER", "SETSLOT", NUMBER, "STABLE")).isTrue();
        assertThat(p1.view().migrating()).isEmpty();
        shard.forEach(node -> node.host().bothWays(Host::healTowards, others.stream().map(JvmNode::host)));
        cluster.await("all reach each other", () -> cluster.nodes().stream()
                .allMatch(node -> node.view().ok() && node.view().nodes().stream().noneMatch(NodeView::isUnreachable)));
        cluster.await("the target serves", () -> asking(p2, "GET", MOVED).equals("100"));
    }

    @Simulated
    void aSuccessorDoesNotInheritTheClaimWithoutTheOpenSlot() throws IOException {
        start("on");
        JvmNode r2 = cluster.replicaOf(p2);
        tell(p2, LEFT, "SETSLOT", NUMBER, "STABLE");
        assertThat(r2.accepts("CONFIG", "SET", "masteruser", "nobody", "masterauth", "wrong")).isTrue();
        assertThat(p2.ask("CLIENT", "KILL", "TYPE", "replica")).isEqualTo("1");
        try (Connection tool = Connection.raw(p2.port())) {
            // the reply would wait until R2 is excluded
            tool.send("MULTI\r\nCLUSTER DELSLOTS " + NUMBER + "\r\nCLUSTER ADDSLOTS " + NUMBER + "\r\nCLUSTER BUMPEPOCH\r\nEXEC\r\n");
            Pause.ms(300);
            assertThat(p2.view().owner(SLOT).id()).isEqualTo(p2.id());
            p2.kill(false);
        }
        cluster.await("R2 is elected", () -> r2.view().myself().isPrimary());
        cluster.await("R2 routes requests", () -> r2.ask("EXISTS", LEFT).matches("0|(ASK|MOVED) .*"));
        assertNotHidden(LEFT);
    }

    @Simulated
    void theOwnerAwaitsKeysOfOtherDatabasesWhileTheHolderHasClosedTheSlot() throws IOException {
        start("off");
        try (Connection client = Connection.to(p2.port())) {
            client.ask("SELECT", "1");
            client.ask("ASKING");
            assertThat(client.ask("SET", MOVED, "100").text()).isEqualTo("OK");
        }
        assertThat(asking(p2, "DEL", MOVED)).isEqualTo("1");
        claim(p1, MOVED);
        release(p2, p1, MOVED);
        assertThat(p1.view().migrating()).containsOnlyKeys(SLOT);
        send(p2, p1, MOVED);
        cluster.await("P1 closes the slot", () -> p1.view().settled());
        try (Connection client = Connection.to(p1.port())) {
            client.ask("SELECT", "1");
            assertThat(client.ask("GET", MOVED).text()).isEqualTo("100");
        }
    }

    @Simulated
    void aReversedMigrationCanBeResumed() {
        start("off");
        tell(p1, MOVED, "SETSLOT", NUMBER, "STABLE");
        assertThat(p1.ask("SET", "{b}new", "1")).startsWith("TRYAGAIN ");
        assertThat(p1.ask("EVAL", "return redis.call('INCR', '" + MOVED + "')", "1", LEFT)).startsWith("TRYAGAIN ");
        assertThat(p1.ask("INCR", LEFT)).isEqualTo("101");

        KeyByKeyMove move = new KeyByKeyMove(cluster, p1, p2);
        assertThat(move.opens()).isTrue();
        assertThat(p1.ask("GET", MOVED)).startsWith("ASK ");
        assertThat(move.ends()).isTrue();
        assertThat(p2.ask("GET", LEFT)).isEqualTo("101");
    }

    @Simulated
    void onlyTheOperatorGivesUpTheKeysOfAFailedTarget() {
        start("off");
        tell(p1, MOVED, "SETSLOT", NUMBER, "STABLE");
        List<JvmNode> shard = List.of(p2, cluster.replicaOf(p2));
        DurableCluster.fail(shard, false);
        cluster.awaitAbsenceOf(shard);
        assertThat(p1.view().migrating()).containsOnlyKeys(SLOT);

        assertThat(p1.accepts("CLUSTER", "SETSLOT", NUMBER, "STABLE")).isTrue();
        assertThat(p1.view().migrating()).isEmpty();
    }

    private void fix(JvmNode owner, JvmNode holder, String key) throws IOException {
        assign(owner, holder, key);
        finish(owner, holder, key);
    }

    private void finish(JvmNode owner, JvmNode holder, String key) {
        send(holder, owner, key);
        tell(holder, key, "SETSLOT", NUMBER, "STABLE");
        tell(holder, key, "SETSLOT", NUMBER, "NODE", owner.id().hex());
        tell(cluster.p3, key, "SETSLOT", NUMBER, "NODE", owner.id().hex());
        cluster.awaitWhole();
        assertThat(List.of(owner.ask("INCR", MOVED), owner.ask("INCR", LEFT), owner.ask("INCR", "{b}new")))
                .containsExactly("101", "101", "1");
        cluster.awaitEqualReplicas();
        DurableCluster.requireNoLoggedFault();
    }

    private void assign(JvmNode owner, JvmNode holder, String key) throws IOException {
        claim(owner, key);
        release(holder, owner, key);
    }

    private void claim(JvmNode owner, String key) throws IOException {
        tell(owner, key, "SETSLOT", NUMBER, "STABLE");
        addSlot(owner);
        assertNotHidden(key);
    }

    private static void addSlot(JvmNode owner) throws IOException {
        try (Connection tool = Connection.to(owner.port())) {
            tool.ask("MULTI");
            tool.ask("CLUSTER", "DELSLOTS", NUMBER);
            tool.ask("CLUSTER", "ADDSLOTS", NUMBER);
            tool.ask("CLUSTER", "BUMPEPOCH");
            assertThat(tool.ask("EXEC").items().get(1).text()).isEqualTo("OK");
        }
    }

    private void release(JvmNode holder, JvmNode owner, String key) {
        tell(holder, key, "DELSLOTS", NUMBER);
        tell(holder, key, "SETSLOT", NUMBER, "NODE", owner.id().hex());
        tell(holder, key, "SETSLOT", NUMBER, "IMPORTING", owner.id().hex());
    }

    private void send(JvmNode holder, JvmNode owner, String key) {
        assertThat(holder.ask("MIGRATE", "127.0.0.1", Integer.toString(owner.port()), "", "0", "60000", "KEYS", key)).isEqualTo("OK");
    }

    private void tell(JvmNode node, String key, String... words) {
        assertThat(node.ask(Stream.concat(Stream.of("CLUSTER"), Stream.of(words)).toArray(String[]::new))).isEqualTo("OK");
        assertNotHidden(key);
    }

    /** Checks at once, and when gossip has spread the change. */
    private void assertNotHidden(String key) {
        for (int pauseMs : new int[] {0, 300}) {
            Pause.ms(pauseMs);
            cluster.running().forEach(node -> assertThat(node.ask("EXISTS", key)).as("%s at %s", key, node).isNotEqualTo("0"));
        }
    }
}
