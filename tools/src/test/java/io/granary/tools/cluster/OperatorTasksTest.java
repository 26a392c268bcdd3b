package io.granary.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.Service.Level;
import io.granary.tools.client.Caller;
import io.granary.tools.cluster.Finding.Kind;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What the first line says although all slots are served: the cause, and a command that can be typed as it is. */
class OperatorTasksTest {

    private static final long NOW = 1_800_000_000;

    /** The survey with what its first nodes say in INFO. */
    private static Survey telling(Survey survey, String... infos) {
        List<NodeReport> nodes = new ArrayList<>(survey.reports());
        for (int i = 0; i < infos.length; i++) {
            NodeReport node = nodes.get(i);
            nodes.set(i, new NodeReport(node.address(), null, false, node.self(), node.known(), node.cluster(), InfoText.parse(infos[i]), 0));
        }
        return new Survey(nodes);
    }

    private static Survey twoPrimaries(String... infos) {
        return telling(new Reports().primary(1, "a", 1, "0-8191").primary(2, "b", 2, "8192-16383").survey(), infos);
    }

    private static Survey primaryAndReplica(String... infos) {
        return telling(new Reports().primary(1, "a", 1, "0-16383").replica(2, "b", 1).survey(), infos);
    }

    private static String memory(long used, String policy) {
        return "maxmemory:100000000\nmaxmemory_human:95.37M\nused_memory:" + used + "\nmaxmemory_policy:" + policy;
    }

    private static void assertFirstLine(Survey survey, String task) {
        assertThat(survey.service().text()).isEqualTo("All slots are served" + (task.isEmpty() ? "" : ", but " + task));
        assertThat(survey.service().level()).isEqualTo(task.isEmpty() ? Level.COMPLETE : Level.DEGRADED);
    }

    @Test
    void keysOfAFullNodeMoveToOneWithRoom() {
        assertFirstLine(twoPrimaries(memory(10, "noeviction"), memory(100_000_001, "noeviction")),
                "b:7002 refuses writes, because its memory is full (95.37M). Run granary rebalance a:7001 --by memory; if this does not help, "
                        + "and the machine has free memory, run granary call a:7001 CONFIG SET maxmemory 144mb");
    }

    /** The node still accepts small values. */
    @Test
    void aNodeThatIsNearlyFullStillAcceptsWrites() {
        assertThat(OperatorTasks.in(twoPrimaries("", memory(99_900_000, "noeviction")))).singleElement()
                .extracting(Finding::text).isEqualTo("b:7002 will soon refuse writes, because its memory is nearly full (95.37M)");
    }

    @Test
    void theLimitRisesIfAllNodesAreFull() {
        assertFirstLine(twoPrimaries(memory(100_000_001, "noeviction"), memory(100_000_001, "noeviction")),
                "a:7001 refuses writes, because its memory is full (95.37M). If the machine has free memory, run "
                        + "granary call a:7001 CONFIG SET maxmemory 144mb");
    }

    /** A rebalance would give the small node even more. */
    @Test
    void theLimitRisesIfTheFullNodeHasLessThanTheOthers() {
        assertThat(twoPrimaries(memory(100_000_001, "noeviction"), "maxmemory:0\nused_memory:300000000").service().text())
                .contains("CONFIG SET maxmemory").doesNotContain("rebalance");
    }

    @Test
    void theBacklogDoesNotFillANodeOfGranary() {
        assertFirstLine(twoPrimaries("", memory(100_000_001, "noeviction") + "\ngranary_version:1\nmem_replication_backlog:9000000"), "");
    }

    @Test
    void theSameNewLimitIsNamedForAllFullNodes() {
        assertThat(OperatorTasks.in(twoPrimaries(memory(100_000_001, "noeviction"), memory(300_000_000, "noeviction")))).hasSize(2)
                .extracting(Finding::next).allMatch(next -> next.endsWith("CONFIG SET maxmemory 430mb"));
    }

    @Test
    void aNodeWithoutALimitGetsNone() {
        assertFirstLine(primaryAndReplica(memory(100_000_001, "noeviction"), "master_link_status:up\nmaxmemory:0"),
                "a:7001 refuses writes, because its memory is full (95.37M). If the machine has free memory, run "
                        + "granary call a:7001 CONFIG SET maxmemory 144mb --only-node a:7001");
    }

    @Test
    void aCacheIsAlwaysFull() {
        assertFirstLine(twoPrimaries(memory(100_000_001, "allkeys-lru"), memory(100_000_001, "volatile-lru") + "\ndb0:keys=9,expires=7,avg_ttl=0"), "");
    }

    @Test
    void aCacheWithoutKeysThatExpireRefusesWrites() {
        assertThat(OperatorTasks.in(twoPrimaries("", memory(100_000_001, "volatile-lru") + "\ndb0:keys=9,expires=0,avg_ttl=0")))
                .extracting(Finding::kind).containsExactly(Kind.MEMORY_FULL);
    }

    @Test
    void aNodeThatCannotSaveSaysWhy() {
        assertFirstLine(twoPrimaries("rdb_last_bgsave_status:ok", "rdb_last_bgsave_status:err\nrdb_last_bgsave_error:No space left on device"),
                "b:7002 may refuse writes, because it could not save its data (No space left on device). Make room on its disk, and run "
                        + "granary call a:7001 BGSAVE --only-node b:7002");
        assertFirstLine(twoPrimaries("", "aof_last_write_status:err"),
                "b:7002 refuses writes, because it cannot write its append-only file. Make room on its disk; then it continues by itself");
    }

    @Test
    void theDiskOfAReplicaStopsNoWrites() {
        String full = "master_link_status:up\naof_last_write_status:err";
        Survey survey = primaryAndReplica("", full);
        assertFirstLine(survey, "b:7002 cannot write its append-only file. Make room on its disk; then it continues by itself");
        assertThat(OperatorTasks.in(telling(survey, full))).extracting(Finding::text).containsExactly(
                "a:7001 refuses writes, because it cannot write its append-only file", "b:7002 cannot write its append-only file");

        assertThat(withNodeDown(survey)).endsWith("1 node is down: start c:7003");
        assertThat(withNodeDown(telling(survey, full))).contains("a:7001 refuses writes");
    }

    @Test
    void anOpenSlotIsFixed() {
        Survey survey = new Reports().primary(1, "a", 1, "0-8191 [5->-" + Reports.id(2) + "]").primary(2, "b", 2, "8192-16383").survey();
        assertFirstLine(survey, "1 slot (5) left open: a:7001 migrates to b:7002. Unless a move is running, run granary fix a:7001");
    }

    @Test
    void aReplicaThatIsTooSlowGetsALargerLimit() {
        String slow = "slow_slave0:ip=b,port=7002,waiting_bytes=300000000\nslow_slave1:ip=c,port=<unknown-replica-port>,waiting_bytes=5";
        String task = "b:7002 copies all data again and again, because clients write faster than it receives. Run granary call a:7001 CONFIG SET "
                + "client-output-buffer-limit 'replica 573mb 573mb 60' repl-backlog-size 573mb";
        Survey between = primaryAndReplica(slow, "master_link_status:up");
        assertFirstLine(between, task);
        assertThat(OperatorTasks.in(between)).extracting(Finding::kind).containsExactly(Kind.REPLICA_SLOW);
        assertThat(OperatorTasks.in(primaryAndReplica(slow, "master_link_status:down"))).extracting(Finding::kind).containsExactly(Kind.REPLICA_LINK);
    }

    @Test
    void aReplicaWithoutALinkSaysWhy() {
        assertFirstLine(primaryAndReplica("", "master_link_status:down\nmaster_link_down_reason:NOAUTH Authentication required."),
                "b:7002 has no link to its primary: NOAUTH Authentication required.");
        assertFirstLine(primaryAndReplica("", "master_link_status:down\nmaster_sync_in_progress:1"),
                "b:7002 has no link to its primary yet: it receives all data");
    }

    @Test
    void nodesWithTheSameCertificateAreOneTask() {
        String both = "master_link_status:up\ntls_server_cert_serial:1F\ntls_server_cert_expires_in_seconds:" + 3 * 86_400 + "\n"
                + "tls_client_cert_serial:1F\ntls_client_cert_expires_in_seconds:" + 3 * 86_400 + "\n"
                + "tls_ca_cert_serial:2E\ntls_ca_cert_expires_in_seconds:-1";
        Survey survey = primaryAndReplica(both, both.replace(":1F", ":none"));

        assertFirstLine(survey, "the CA certificate of 2 nodes has expired. Replace its files, and run "
                + "granary call a:7001 CONFIG SET tls-auto-reload-interval 60");
        assertThat(OperatorTasks.in(survey)).noneMatch(Finding::isProblem).extracting(Finding::text).containsExactly(
                "the CA certificate of 2 nodes has expired", "the server certificate of a:7001 expires in 3 days");
    }

    @Test
    void anOldBackupIsToldAndAMissingOneNot() {
        String time = "master_link_status:up\nserver_time_usec:" + NOW + "000000\nlast_backup_time:";
        assertFirstLine(primaryAndReplica(time + (NOW - 3 * 86_400), time + 0),
                "the last backup is 3 days old. Run granary backup a:7001 backup-$(date +%F)");
        assertFirstLine(primaryAndReplica(time + (NOW - 86_400), time + 0), "");
        assertFirstLine(primaryAndReplica(time + 0, time + 0), "");
    }

    /** The node as one that runs, but refuses the user of the tool. Another node has told its entry. */
    private static Survey refusing(Survey survey, int index, String problem, Caller caller) {
        List<NodeReport> nodes = new ArrayList<>(survey.reports());
        NodeReport node = nodes.get(index);
        nodes.set(index, new NodeReport(node.address(), problem, true, node.self(), List.of(), InfoText.parse(""), InfoText.parse(""), -1));
        return new Survey(nodes, caller);
    }

    /** A node that refuses the tool may serve its clients. So the operator must neither start it nor give its slots to another node. */
    @Test
    void aPrimaryThatRefusesTheToolStillServesItsSlots() {
        Survey survey = refusing(twoPrimaries(), 1, "NOPERM User default has no permissions", Caller.PLAIN);

        assertFirstLine(survey, "b:7002 refuses this tool: NOPERM User default has no permissions. Log in as another user (--user NAME --askpass)");
        assertThat(survey.servedSlots()).isEqualTo(16_384);
        assertThat(Checkup.of(survey, 0)).extracting(Finding::kind).containsExactly(Kind.NODE_DOWN);
        assertFirstLine(refusing(twoPrimaries(), 1, "WRONGPASS invalid", Caller.PLAIN),
                "b:7002 refuses this tool: WRONGPASS invalid. Log in with the present password (--askpass)");
    }

    @Test
    void theClusterOfGranaryUpCanBeRescued() {
        Survey one = refusing(twoPrimaries(), 0, "NOPERM no", new Caller("granary", true, " --data here"));
        assertThat(one.service().text()).endsWith("or give this one all rights: granary up --rescue --data here");

        Survey all = new Survey(one.reports().stream().map(node -> new NodeReport(
                node.address(), "NOPERM no", true, null, List.of(), InfoText.parse(""), InfoText.parse(""), -1)).toList(), one.caller());
        assertThat(all.service().text()).isEqualTo("a:7001 and 1 other node refuse this tool: NOPERM no. "
                + "Log in as another user (--user NAME --askpass), or give this one all rights: granary up --rescue --data here");
        assertThat(Checkup.of(all, 0)).extracting(Finding::kind).containsExactly(Kind.NODE_DOWN);
    }

    /** The keys can come back only for some minutes, so the operator has to hear of them at once. */
    @Test
    void flushedKeysCanComeBack() {
        assertFirstLine(twoPrimaries("flushed_keys_kept:1200", "flushed_keys_kept:34"),
                "FLUSHALL or FLUSHDB has just deleted 1,234 keys. If this was a mistake, run granary undo a:7001");
        assertFirstLine(twoPrimaries("flushed_keys_kept:0", "flushed_keys_kept:1"),
                "FLUSHALL or FLUSHDB has just deleted 1 key. If this was a mistake, run granary undo a:7001");
        assertFirstLine(primaryAndReplica("flushed_keys_kept:0", "master_link_status:up\nflushed_keys_kept:5"), "");
    }

    @Test
    void theMemoryOfFlushedKeysCanBeFreed() {
        String kept = "flushed_keys_kept:5\nmem_flushed_keys:104857600";
        assertFirstLine(primaryAndReplica(kept, "master_link_status:up\n" + kept), "FLUSHALL or FLUSHDB has just deleted 5 keys. "
                + "If this was a mistake, run granary undo a:7001. If not, granary call a:7001 MEMORY PURGE frees 200mb");
    }

    @Test
    void aPrimaryThatWasFilledAgainNeedsNoUndo() {
        Survey survey = twoPrimaries("flushed_keys_kept:9", "flushed_keys_kept:10");
        assertFirstLine(new Survey(survey.reports().stream().map(node -> new NodeReport(node.address(), null, false, node.self(), node.known(),
                node.cluster(), node.info(), 9)).toList()), "FLUSHALL or FLUSHDB has just deleted 10 keys. If this was a mistake, run granary undo a:7001");
    }

    @Test
    void aDeadlineComesBeforeRefusedWritesAndANodeThatIsDown() {
        String certificate = "tls_server_cert_serial:1F\ntls_server_cert_expires_in_seconds:";
        assertThat(withNodeDown(twoPrimaries(memory(100_000_001, "noeviction"), "flushed_keys_kept:5"))).contains("granary undo");
        assertThat(withNodeDown(twoPrimaries(memory(100_000_001, "noeviction"), certificate + 3600))).contains("certificate");
        assertThat(withNodeDown(twoPrimaries("", certificate + 3 * 86_400))).endsWith("start c:7003");
    }

    private static String withNodeDown(Survey survey) {
        List<NodeReport> nodes = new ArrayList<>(survey.reports());
        nodes.addAll(new Reports().down(3, "c").asAdded().reports());
        return new Survey(nodes).service().text();
    }

    @Test
    void aProblemComesBeforeAWarning() {
        Survey survey = new Reports().primary(1, "a", 1, "0-8191").primary(2, "b", 1, "8192-16383").survey();
        assertFirstLine(telling(survey, "server_time_usec:" + NOW + "000000\nlast_backup_time:" + (NOW - 3 * 86_400)),
                "b:7002 and a:7001 have the same config epoch 1");
    }

    @Test
    void theCommandHasTheOptionsOfTheCaller() {
        Survey survey = new Reports().primary(1, "a", 1, "0-8191 [5->-" + Reports.id(2) + "]").primary(2, "b", 2, "8192-16383").survey();

        assertThat(new Survey(survey.reports(), new Caller("bin/granary", false, " --tls --cacert ca.crt")).service().text())
                .endsWith("run bin/granary fix a:7001 --tls --cacert ca.crt");
        assertThat(new Survey(survey.reports(), new Caller("granary", true, " --data here")).service().text())
                .endsWith("run granary fix --data here");
    }
}
