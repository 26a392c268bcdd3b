package io.granary.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Caller;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Finding.Kind;
import io.granary.tools.cluster.Service.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What the first line says: what clients get, the cause, and a command that can be typed as it is. */
class ServiceTest {

    private static final long NOW = 1_800_000_000;
    private static final Contact PAUSED = new Contact.Busy(ProblemCode.PAUSED, "paused");

    /** The survey with what its first nodes say in INFO. */
    private static Survey telling(Survey survey, String... infos) {
        List<NodeReport> nodes = new ArrayList<>(survey.reports());
        for (int i = 0; i < infos.length; i++) {
            NodeReport node = nodes.get(i);
            nodes.set(i, new NodeReport(node.address(), new Contact.Answered(), node.self(), node.known(), node.cluster(),
                    InfoText.parse(infos[i]), 0, null));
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

    private static void assertRefusal(Survey survey, String text) {
        assertThat(survey.service()).returns(Level.INTERRUPTED, Service::level).extracting(Service::text)
                .isEqualTo("Writes are refused" + text);
    }

    private static List<Finding> findings(Survey survey) {
        return Checkup.all(survey, 0);
    }

    /** The survey in which one node answers PROBLEMS. */
    private static Survey reporting(Survey survey, int index, NodeProblem... problems) {
        List<NodeReport> nodes = new ArrayList<>(survey.reports());
        NodeReport node = nodes.get(index);
        nodes.set(index, new NodeReport(node.address(), new Contact.Answered(), node.self(), node.known(), node.cluster(),
                node.info(), 0, List.of(problems)));
        return new Survey(nodes);
    }

    private static Survey without(Survey survey, int... indexes) {
        List<NodeReport> nodes = new ArrayList<>(survey.reports());
        for (int index : indexes) {
            NodeReport node = nodes.get(index);
            nodes.set(index, NodeReport.silent(node.self(),
                    new Reports().down(index + 1, node.address().host()).asAdded().reports().getFirst()));
        }
        return new Survey(nodes);
    }

    private static Survey twoShards() {
        return new Reports().primary(1, "a", 1, "0-8191").primary(2, "b", 2, "8192-16383").replica(3, "b", 1).replica(4, "a", 2).survey();
    }

    private static NodeProblem noQuorum() {
        return NodeProblem.guess(Problem.of(ProblemCode.NO_QUORUM, Effect.NO_WRITES, "waits for b:7003")
                .in(twoShards().reports().getFirst().slots()).with(List.of("b:7003")));
    }

    private static NodeProblem risk(ProblemCode code, String cause) {
        return NodeProblem.guess(Problem.of(code, Effect.AT_RISK, cause));
    }

    // ---- nodes that tell their problems ----

    @Test
    void aCodeOfALaterReleaseIsShownWithTheWordsOfTheNode() {
        Survey survey = reporting(twoShards(), 1,
                new NodeProblem("new-code", Effect.AT_RISK, 5, SlotSet.EMPTY, List.of(), "has a new problem",
                        "Do something new", Map.of()));

        assertFirstLine(survey, "b:7002 has a new problem. Do something new");
        assertThat(findings(survey)).singleElement().returns("new-code", Finding::code).returns(Kind.NODE_PROBLEM, Finding::kind)
                .returns(Effect.AT_RISK, Finding::effect).returns(5L, Finding::sinceMs);
    }

    @Test
    void nothingIsGuessedAboutANodeThatTellsItsProblems() {
        assertFirstLine(reporting(twoPrimaries("", "aof_last_write_status:err"), 1), "");
    }

    @Test
    void nodesThatSayTheSameShareAFinding() {
        NodeProblem login = risk(ProblemCode.CERTIFICATE_REFUSED, "has a bad certificate");
        assertThat(findings(reporting(reporting(twoShards(), 0, login), 3, login))).singleElement()
                .returns("a:7001 has a bad certificate (the same on a:7004)", Finding::text)
                .returns(List.of("a:7001", "a:7004"), Finding::nodes);
    }

    @Test
    void theFirstOfManyProblemsWithOneCodeStandsForTheOthers() {
        Survey survey = twoShards();
        for (int node = 0; node < 4; node++) {
            survey = reporting(survey, node, risk(ProblemCode.NODE_LOGIN, "cannot log in to " + node));
        }
        assertThat(survey.service().besides(findings(survey))).hasSize(3);
        assertThat(survey.service().briefly(findings(survey))).extracting(Finding::withAdvice)
                .containsExactly("b:7002 cannot log in to 1 (check lists 2 more of this kind)");
    }

    @Test
    void theAdviceForAWrongLoginIsGivenOnce() {
        Survey survey = twoShards();
        for (int node = 0; node < 4; node++) {
            NodeProblem login = risk(ProblemCode.NODE_LOGIN, "cannot log in to " + node);
            NodeProblem link = risk(ProblemCode.REPLICA_LINK, "has no link to " + node % 2);
            survey = node < 2 ? reporting(survey, node, login) : reporting(survey, node, login, link);
        }
        assertThat(survey.service().text()).endsWith("CONFIG SET masterauth PASSWORD");
        assertThat(survey.service().besides(findings(survey))).hasSize(5).extracting(Finding::next).containsOnly("");
    }

    @Test
    void anAdviceIsGivenOnceForEachStepWhateverItsWords() {
        assertThat(adviceAfterFirstLine(ProblemCode.CLIENTS_FULL, "Close its clients", "Close its clients")).isEmpty();
        assertThat(adviceAfterFirstLine(ProblemCode.CLIENTS_FULL, "Close some clients", "Close idle clients")).isEmpty();
        assertThat(adviceAfterFirstLine(ProblemCode.AOF_FAILED, "Free it", "Free it")).isEqualTo("Free it");
    }

    /** The advice for the second of two nodes that have a problem with one code. */
    private static String adviceAfterFirstLine(ProblemCode code, String... advice) {
        Survey survey = twoShards();
        for (int node = 0; node < advice.length; node++) {
            survey = reporting(survey, node,
                    new NodeProblem(code.label(), Effect.AT_RISK, 0, SlotSet.EMPTY, List.of(), "suffers " + node, advice[node], Map.of()));
        }
        return survey.service().besides(findings(survey)).getFirst().next();
    }

    @Test
    void aMissingReplicaIsStartedOrRemoved() {
        assertRefusal(without(reporting(twoShards(), 0, noQuorum()), 2),
                " for 8,192 slots: a:7001 waits for b:7003. Start b:7003; if it is lost for good, run granary del-node a:7001 b:7003");
    }

    @Test
    void aRunningReplicaExplainsWhyItDoesNotConfirm() {
        NodeProblem full = risk(ProblemCode.AOF_FAILED, "cannot write");
        assertRefusal(reporting(reporting(twoShards(), 0, noQuorum()), 2, full),
                " for 8,192 slots: a:7001 waits for b:7003. b:7003 cannot write. Free up space on its disk; then it continues by itself");
    }

    @Test
    void aLostShardIsStartedOrGivenUp() {
        assertThat(without(twoShards(), 1, 3).service()).returns(Level.INTERRUPTED, Service::level).extracting(Service::text)
                .isEqualTo("No client is served for 8,192 slots; "
                + "start b:7002 (22222222) and a:7004 (44444444); if they are lost for good, discard the writes that only they have: "
                + "run granary fix a:7001 --fix-with-unreachable-primaries");
    }

    @Test
    void slotsWithoutAnOwnerGetOne() {
        assertThat(new Reports().primary(1, "a", 1, "0-16000").survey().service().text())
                .isEqualTo("No client is served for 383 slots; 383 slots have no owner: run granary fix a:7001");
    }

    @Test
    void aNodeThatIsBusyIsNotDown() {
        Survey survey = twoPrimaries();
        NodeReport busy = new NodeReport(survey.reports().getLast().address(),
                Contact.after(new ErrorReply("BUSY Redis is busy running a script.")),
                survey.reports().getLast().self(), List.of(), InfoText.parse(""), InfoText.parse(""), -1, null);
        Survey both = new Survey(List.of(survey.reports().getFirst(), busy));

        assertThat(busy.state()).isEqualTo("busy");
        assertThat(both.service().text()).startsWith("No client is served for 8,192 slots: b:7002 runs, but").contains("SCRIPT KILL");
        assertThat(findings(both)).extracting(Finding::code).containsExactly("script-busy");
    }

    /** The operator has named a node that holds all commands, so the tool knows no other node. */
    @Test
    void aBusyNodeAloneSaysNothingAboutTheSlots() {
        NodeProblem pause = NodeProblem.guess(Problem.of(ProblemCode.PAUSED, Effect.AT_RISK, "delays all commands")
                .fact("all-commands", 1));
        NodeProblem link = risk(ProblemCode.REPLICA_LINK, "has no link");
        Survey survey = new Survey(List.of(new NodeReport(twoShards().reports().getLast().address(), PAUSED, null, List.of(),
                InfoText.parse(""), InfoText.parse(""), -1, List.of(pause, link))));

        assertThat(survey.service().text())
                .isEqualTo("a:7004 delays all commands. Wait for the end of the pause; only a restart ends it sooner");
        assertThat(findings(survey)).extracting(Finding::code).containsExactly("paused", "replica-link");
    }

    /** {@code fix} gives no primary up while a node that may have its keys does not tell its state. */
    @Test
    void aPauseOfAllCommandsComesBeforeALostShard() {
        NodeProblem pause = NodeProblem.guess(Problem.of(ProblemCode.PAUSED, Effect.AT_RISK, "delays all commands")
                .fact("all-commands", 1));
        List<NodeReport> nodes = new ArrayList<>(without(twoShards(), 1, 3).reports());
        nodes.set(2, new NodeReport(nodes.get(2).address(), PAUSED, nodes.get(2).self(), List.of(), InfoText.parse(""),
                InfoText.parse(""), -1, List.of(pause)));

        assertThat(new Survey(nodes).service().text()).isEqualTo(
                "No client is served for 8,192 slots. Also, b:7003 delays all commands. Wait for the end of the pause; only a restart ends "
                        + "it sooner");
    }

    // ---- Redis, Valkey and earlier releases ----

    @Test
    void keysOfAFullNodeMoveToOneWithRoom() {
        assertRefusal(twoPrimaries(memory(10, "noeviction"), memory(100_000_001, "noeviction")),
                " for 8,192 slots: b:7002 refuses writes, because its memory is full (95.37M). Run granary rebalance a:7001 --by memory; "
                        + "if this does not help, raise the limit. If the machine has free memory, run granary call a:7001 CONFIG SET "
                        + "maxmemory 144mb");
    }

    @Test
    void theLimitRisesOnlyAsFarAsTheSmallestMachineAllows() {
        String full = memory(100_000_001, "noeviction");
        assertThat(twoPrimaries(full + machine(1000), full + machine(428)).service().text())
                .endsWith(". If the machine has free memory, run granary call a:7001 CONFIG SET maxmemory 120mb");
        assertThat(twoPrimaries(full + machine(1000), full + machine(370)).service().text())
                .endsWith(". First give b:7002 a machine or container with 488mb, then run granary call a:7001 CONFIG SET maxmemory 144mb");
        String limited = full + machine(1000) + "\r\nmemory_limit:" + (300 << 20);
        assertThat(twoPrimaries(limited, limited).service().text()).endsWith("CONFIG SET maxmemory 120mb");
    }

    @Test
    void theBacklogTakesAtMostAQuarterOfAMachine() {
        String slow = "slow_slave0:ip=b,port=7002,waiting_bytes=" + (100 << 20) + machine(800);
        assertThat(primaryAndReplica(slow, "master_link_status:up" + machine(800)).service().text()).contains(". Run granary call");
        assertThat(primaryAndReplica(slow, "master_link_status:up" + machine(799)).service().text())
                .contains(". First give b:7002 a machine or container with 800mb, then run granary call");
    }

    private static String machine(long megabytes) {
        return "\ntotal_system_memory:" + (megabytes << 20);
    }

    /** The node still accepts small values. */
    @Test
    void aNodeThatIsNearlyFullStillAcceptsWrites() {
        assertThat(findings(twoPrimaries("", memory(99_900_000, "noeviction")))).singleElement()
                .extracting(Finding::text).isEqualTo("b:7002 will soon refuse writes, because its memory is nearly full (95.37M)");
    }

    @Test
    void theLimitRisesIfAllNodesAreFull() {
        assertRefusal(twoPrimaries(memory(100_000_001, "noeviction"), memory(100_000_001, "noeviction")),
                ": a:7001 refuses writes, because its memory is full (95.37M) (the same on b:7002). If the machine has free memory, run "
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
        assertThat(findings(twoPrimaries(memory(100_000_001, "noeviction"), memory(300_000_000, "noeviction")))).singleElement()
                .extracting(Finding::next).asString().endsWith("CONFIG SET maxmemory 430mb");
    }

    @Test
    void aNodeWithoutALimitGetsNone() {
        assertRefusal(primaryAndReplica(memory(100_000_001, "noeviction"), "master_link_status:up\nmaxmemory:0"),
                ": a:7001 refuses writes, because its memory is full (95.37M). If the machine has free memory, run "
                        + "granary call a:7001 CONFIG SET maxmemory 144mb --only-node a:7001");
    }

    @Test
    void aCacheIsAlwaysFull() {
        assertFirstLine(twoPrimaries(memory(100_000_001, "allkeys-lru"),
                memory(100_000_001, "volatile-lru") + "\ndb0:keys=9,expires=7,avg_ttl=0"), "");
    }

    @Test
    void aCacheWithoutKeysThatExpireRefusesWrites() {
        assertThat(findings(twoPrimaries("", memory(100_000_001, "volatile-lru") + "\ndb0:keys=9,expires=0,avg_ttl=0")))
                .extracting(Finding::kind).containsExactly(Kind.MEMORY_FULL);
    }

    @Test
    void aNodeThatCannotSaveSaysWhy() {
        assertFirstLine(twoPrimaries("rdb_last_bgsave_status:ok",
                "rdb_last_bgsave_status:err\nrdb_last_bgsave_error:No space left on device"),
                "b:7002 may refuse writes, because it could not save its data (No space left on device). Free up space on its disk, "
                        + "and run granary call a:7001 BGSAVE --only-node b:7002");
        assertRefusal(twoPrimaries("", "aof_last_write_status:err"),
                " for 8,192 slots: b:7002 refuses writes, because it cannot write its append-only file. Free up space on its disk; then it "
                        + "continues by itself");
    }

    @Test
    void theDiskOfAReplicaStopsNoWrites() {
        String full = "master_link_status:up\naof_last_write_status:err";
        Survey survey = primaryAndReplica("", full);
        assertFirstLine(survey, "b:7002 cannot write its append-only file. Free up space on its disk; then it continues by itself");
        assertThat(findings(telling(survey, full))).extracting(Finding::text).containsExactly(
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
        String task = "a:7001 repeats the full sync of b:7002, because clients write faster than it receives. Run granary call "
                + "a:7001 CONFIG SET client-output-buffer-limit 'replica 573mb 573mb 60' repl-backlog-size 573mb";
        Survey between = primaryAndReplica(slow, "master_link_status:up");
        assertFirstLine(between, task);
        assertThat(findings(between)).extracting(Finding::kind).containsExactly(Kind.REPLICA_SLOW);
        assertThat(findings(primaryAndReplica(slow, "master_link_status:down"))).extracting(Finding::kind).containsOnly(Kind.REPLICA_LINK);
    }

    @Test
    void aReplicaWithoutALinkSaysWhy() {
        assertFirstLine(primaryAndReplica("", "master_link_status:down\nmaster_link_down_reason:NOAUTH Authentication required"),
                "b:7002 has no link to its primary: NOAUTH Authentication required. " + ProblemCode.REPLICA_LINK.advice());
        assertFirstLine(primaryAndReplica("", "master_link_status:down\nmaster_sync_in_progress:1"),
                "b:7002 has no link to its primary yet: a full sync is running. " + ProblemCode.REPLICA_LINK.advice());
    }

    @Test
    void nodesWithTheSameCertificateAreOneTask() {
        String both = "master_link_status:up\ntls_server_cert_serial:1F\ntls_server_cert_expires_in_seconds:" + 3 * 86_400 + "\n"
                + "tls_client_cert_serial:1F\ntls_client_cert_expires_in_seconds:" + 3 * 86_400 + "\n"
                + "tls_ca_cert_serial:2E\ntls_ca_cert_expires_in_seconds:-1";
        Survey survey = primaryAndReplica(both, both.replace(":1F", ":none"));

        assertFirstLine(survey, "a:7001 has a CA certificate that has expired (the same on b:7002). Replace its files, and run "
                + "granary call a:7001 CONFIG SET tls-auto-reload-interval 60");
        assertThat(findings(survey)).noneMatch(Finding::isProblem).extracting(Finding::text).containsExactly(
                "a:7001 has a CA certificate that has expired (the same on b:7002)",
                "a:7001 has a server certificate that expires in 3 days");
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
        nodes.set(index, new NodeReport(node.address(), Contact.after(new ErrorReply(problem)), node.self(), List.of(),
                InfoText.parse(""), InfoText.parse(""), -1, null));
        return new Survey(nodes, caller);
    }

    /** A node that refuses the tool may serve its clients. So the operator must neither start it nor give its slots to another node. */
    @Test
    void aPrimaryThatRefusesTheToolStillServesItsSlots() {
        Survey survey = refusing(twoPrimaries(), 1, "NOPERM User default has no permissions", Caller.PLAIN);

        assertThat(survey.service()).returns(Level.DEGRADED, Service::level).extracting(Service::text)
                .isEqualTo("Each slot has an owner that runs, but b:7002 refuses this tool: "
                + "NOPERM User default has no permissions. Log in as another user (--user NAME --askpass)");
        assertThat(survey.servedSlots()).isEqualTo(16_384);
        assertThat(Checkup.of(survey, 0)).extracting(Finding::kind).containsExactly(Kind.NODE_DOWN);
        assertThat(refusing(twoPrimaries(), 1, "WRONGPASS invalid", Caller.PLAIN).service().text())
                .endsWith("run granary call b:7002 CONFIG SET requirepass PASSWORD masterauth PASSWORD --only-node b:7002 --askpass");
    }

    @Test
    void oneCallGivesAllRefusingNodesThePasswordOfTheOthers() {
        Survey survey = refusing(refusing(twoShards(), 1, "WRONGPASS no.", Caller.PLAIN), 2, "WRONGPASS no.", Caller.PLAIN);
        assertThat(survey.service().text()).contains("WRONGPASS no. Give them")
                .endsWith("run granary call b:7002 CONFIG SET requirepass PASSWORD masterauth PASSWORD --askpass");
    }

    @Test
    void theClusterOfGranaryUpCanBeRescued() {
        Survey one = refusing(twoPrimaries(), 0, "NOPERM no", new Caller("granary", true, " --data here"));
        assertThat(one.service().text()).endsWith("or give this one all rights: granary up --rescue --data here");

        Survey all = new Survey(one.reports().stream().map(node -> new NodeReport(node.address(),
                Contact.after(new ErrorReply("NOPERM no")), null, List.of(), InfoText.parse(""), InfoText.parse(""), -1, null)).toList(),
                one.caller());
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
        assertFirstLine(new Survey(survey.reports().stream().map(node -> new NodeReport(
                        node.address(), new Contact.Answered(), node.self(), node.known(), node.cluster(), node.info(), 9, null)).toList()),
                "FLUSHALL or FLUSHDB has just deleted 10 keys. If this was a mistake, run granary undo a:7001");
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
