package io.granary.tools.cluster;

import io.granary.slots.SlotSet;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Finding.Kind;
import io.granary.tools.cluster.Finding.Urgency;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What an operator has to do although all slots are served, the most urgent first. Each finding has its cause and the next step. It needs
 * only what the nodes report about themselves, so the dashboard can look for it every second.
 */
public final class OperatorTasks {

    /** The next write may need more than the last percent. */
    private static final double FULL = 0.99;
    /** A rebalance helps if it leaves each primary below this share of its limit. */
    private static final double ROOMY = 0.8;
    private static final double MORE = 1.5;
    private static final long MB = 1024 * 1024;
    /** Flushed keys that take less memory are not worth a command. */
    private static final long FLUSHED_BYTES_MIN = 10 * MB;
    private static final int DAYS_TO_RENEW = 14;
    private static final int DAYS_BETWEEN_BACKUPS = 2;
    private static final long SECONDS_A_DAY = 86_400;
    private static final long MICROS = 1_000_000;

    private final Survey survey;
    private final List<Finding> tasks = new ArrayList<>();

    private OperatorTasks(Survey survey) {
        this.survey = survey;
    }

    /** The tasks for the nodes that answer. */
    public static List<Finding> in(Survey survey) {
        return Stream.concat(ofCluster(survey).stream(), ofNodes(survey).stream()).sorted(Finding.MOST_URGENT_FIRST).toList();
    }

    /** Only the nodes that refuse this tool, the open slots, and the replicas that do not follow their primaries. */
    static List<Finding> ofCluster(Survey survey) {
        OperatorTasks found = new OperatorTasks(survey);
        found.refusals();
        found.openSlots();
        found.replicas();
        return found.tasks;
    }

    /** Only the nodes that run, but do not tell their state to the user of this tool. */
    public static List<Finding> refusals(Survey survey) {
        OperatorTasks found = new OperatorTasks(survey);
        found.refusals();
        return found.tasks;
    }

    /** The other tasks. They concern the memory, the files, the deleted keys and the certificates of single nodes, and the backups. */
    public static List<Finding> ofNodes(Survey survey) {
        OperatorTasks found = new OperatorTasks(survey);
        found.fullMemory();
        found.failedSaves();
        found.tasks.addAll(StalledFollowing.in(survey));
        found.flushedKeys();
        found.certificates();
        found.backup();
        return found.tasks;
    }

    // ---- writes are refused ----

    private void fullMemory() {
        for (NodeReport node : survey.primaries()) {
            double share = share((double) node.limitedBytes(), node);
            if (share >= FULL && evictsNothing(node.info())) {
                String state = share >= 1 ? " refuses writes, because its memory is full ("
                        : " will soon refuse writes, because its memory is nearly full (";
                tasks.add(Finding.of(Kind.MEMORY_FULL, node, node.address() + state + node.info().text("maxmemory_human") + ")")
                        .then(room(node)).with(Urgency.WRITES_REFUSED));
            }
        }
    }

    /** The part of a node's limit that so many bytes take; 0 without a limit. */
    private static double share(double bytes, NodeReport node) {
        return node.maxMemory() > 0 ? bytes / node.maxMemory() : 0;
    }

    private static boolean evictsNothing(InfoText info) {
        String policy = info.text("maxmemory_policy");
        boolean expiring = info.fields().entrySet().stream()
                .anyMatch(field -> field.getKey().startsWith("db") && field.getValue().matches(".*expires=[1-9].*"));
        return policy.equals("noeviction") || policy.startsWith("volatile") && !expiring;
    }

    private String room(NodeReport full) {
        List<NodeReport> owners = survey.primaries().stream().filter(primary -> !primary.slots().isEmpty()).toList();
        double even = owners.stream().mapToLong(NodeReport::limitedBytes).average().orElse(0);
        if (owners.size() > 1 && owners.stream().allMatch(owner -> share(even, owner) < ROOMY)) {
            return "Run " + survey.command("rebalance", "--by memory") + "; if this does not help, and the machine has free memory, run "
                    + survey.command("call", raisedLimit(full));
        }
        return "If the machine has free memory, run " + survey.command("call", raisedLimit(full));
    }

    private String raisedLimit(NodeReport full) {
        // a node without a limit must not get one
        boolean limited = survey.answering().stream().allMatch(node -> node.maxMemory() > 0);
        long most = (limited ? survey.answering() : List.of(full)).stream()
                .mapToLong(node -> Math.max(node.maxMemory(), node.limitedBytes())).max().orElseThrow();
        return "CONFIG SET maxmemory " + mb(most * MORE) + (limited ? "" : " --only-node " + full.address());
    }

    private static String mb(double bytes) {
        return String.format(Locale.ROOT, "%.0fmb", Math.ceil(bytes / MB));
    }

    private void failedSaves() {
        for (NodeReport node : survey.answering()) {
            InfoText info = node.info();
            Urgency urgency = node.isPrimary() ? Urgency.WRITES_REFUSED : Urgency.NONE;
            if (info.text("aof_last_write_status").equals("err")) {
                tasks.add(Finding.of(Kind.SAVE_FAILED, node, node.address() + (node.isPrimary() ? " refuses writes, because it" : "")
                        + " cannot write its append-only file" + reason(info.text("aof_last_write_error")))
                        .then("Make room on its disk; then it continues by itself").with(urgency));
            } else if (info.text("rdb_last_bgsave_status").equals("err")) {
                tasks.add(Finding.of(Kind.SAVE_FAILED, node, node.address() + (node.isPrimary() ? " may refuse writes, because it" : "")
                        + " could not save its data" + reason(info.text("rdb_last_bgsave_error")))
                        .then("Make room on its disk, and run " + survey.command("call", "BGSAVE --only-node " + node.address()))
                        .with(urgency));
            }
        }
    }

    /** Only Granary tells the reason. */
    private static String reason(String text) {
        return text.isEmpty() ? "" : " (" + text + ")";
    }

    // ---- a part of the cluster is not as it should be ----

    /** The nodes that run, but do not tell their state. Mostly all of them have the same reason. */
    private void refusals() {
        Map<String, List<NodeReport>> refusing = new LinkedHashMap<>();
        survey.reports().stream().filter(NodeReport::locksOut)
                .forEach(node -> refusing.computeIfAbsent(String.valueOf(node.problem()), _ -> new ArrayList<>()).add(node));
        refusing.forEach((problem, nodes) -> {
            int more = nodes.size() - 1;
            String subject = nodes.getFirst().address() + (more == 0 ? " refuses" : " and " + more + (more == 1 ? " other node refuse" : " other nodes refuse"));
            tasks.add(new Finding(Kind.NODE_DOWN, subject + " this tool: " + problem, entrance(problem),
                    nodes.stream().map(node -> node.address().toString()).toList(), SlotSet.EMPTY));
        });
    }

    private String entrance(String problem) {
        String rescue = survey.caller().rescue();
        return problem.startsWith("NOPERM") ? "Log in as another user (--user NAME --askpass)"
                        + (rescue.isEmpty() ? "" : ", or give this one all rights: " + rescue)
                : problem.startsWith("WRONGPASS") ? "Log in with the present password (--askpass)" : "";
    }

    /** The slots that are on the way from one node to another, key by key, or were left there. */
    private void openSlots() {
        for (NodeReport node : survey.answering()) {
            Map<String, SlotSet> ends = new TreeMap<>();
            for (OpenSlot open : node.self().open()) {
                String peer = survey.find(open.peerId()).map(each -> each.address().toString()).orElse(open.peerId());
                ends.merge((open.importing() ? "imports from " : "migrates to ") + peer, SlotSet.of(open.slot()), SlotSet::plus);
            }
            ends.forEach((end, slots) -> tasks.add(Finding.of(Kind.SLOT_OPEN, node,
                    Checkup.slots(slots) + " left open: " + node.address() + " " + end, slots)
                    .then("Unless a move is running, run " + survey.command("fix", ""))));
        }
    }

    private void replicas() {
        for (NodeReport replica : survey.answering()) {
            Optional<NodeReport> primary = survey.find(replica.self().primaryId());
            long waited = primary.map(node -> slowReplicas(node).getOrDefault(replica.address(), 0L)).orElse(0L);
            if (waited > 0) {
                long backlog = primary.map(node -> node.info().number("repl_backlog_size")).orElse(0L);
                tasks.add(Finding.of(replica.inStep() ? Kind.REPLICA_SLOW : Kind.REPLICA_LINK, replica, replica.address()
                        + " copies all data again and again, because clients write faster than it receives")
                        .then("Run " + survey.command("call", "CONFIG SET client-output-buffer-limit 'replica " + mb(2.0 * waited) + " "
                                + mb(2.0 * waited) + " 60' repl-backlog-size " + mb(Math.max(2.0 * waited, (double) backlog)))));
            } else if (!replica.inStep() && replica.info().number("loading") != 1) {
                tasks.add(Finding.of(Kind.REPLICA_LINK, replica, replica.address() + " has no link to its primary" + downReason(replica.info())));
            }
        }
    }

    /** The replicas that a Granary node has disconnected because they were too slow, and how many bytes waited for each. */
    private static Map<Address, Long> slowReplicas(NodeReport primary) {
        Map<Address, Long> slow = new LinkedHashMap<>();
        primary.info().fields().forEach((field, value) -> {
            if (field.startsWith("slow_slave")) {
                InfoText parts = InfoText.parse(value.replace('=', ':').replace(',', '\n'));
                // a client that has sent SYNC by hand has no port
                if (parts.text("port").matches("\\d{1,5}")) {
                    slow.put(new Address(parts.text("ip"), (int) parts.number("port")), parts.number("waiting_bytes"));
                }
            }
        });
        return slow;
    }

    private static String downReason(InfoText replica) {
        if (!replica.text("master_link_down_reason").isEmpty()) {
            return ": " + replica.text("master_link_down_reason");
        }
        return replica.number("master_sync_in_progress") == 1 ? " yet: it receives all data" : "";
    }

    // ---- something will be needed later ----

    /** The keys can come back only for some minutes. */
    private void flushedKeys() {
        // a primary that has as many keys again was filled on purpose, for example from a backup
        List<NodeReport> emptied = survey.primaries().stream().filter(node -> flushed(node) > node.keys()).toList();
        if (!emptied.isEmpty()) {
            long keys = emptied.stream().mapToLong(OperatorTasks::flushed).sum();
            long bytes = survey.answering().stream().mapToLong(node -> node.info().number("mem_flushed_keys")).sum();
            String freeing = bytes < FLUSHED_BYTES_MIN ? ""
                    : ". If not, " + survey.command("call", "MEMORY PURGE") + " frees " + mb((double) bytes);
            tasks.add(new Finding(Kind.KEYS_FLUSHED, String.format(Locale.ROOT, "FLUSHALL or FLUSHDB has just deleted %,d %s", keys, keys == 1 ? "key" : "keys"),
                    "If this was a mistake, run " + survey.command("undo", "") + freeing,
                    emptied.stream().map(node -> node.address().toString()).toList(), SlotSet.EMPTY, Urgency.DEADLINE));
        }
    }

    private static long flushed(NodeReport primary) {
        return primary.info().number("flushed_keys_kept");
    }

    /** The certificates that expire within two weeks. Nodes with the same certificate are one finding. */
    private void certificates() {
        for (String owner : List.of("server", "client", "ca")) {
            Map<String, List<NodeReport>> holders = new LinkedHashMap<>();
            for (NodeReport node : survey.answering()) {
                String serial = serial(node, owner);
                // most nodes show the same certificate to clients and to other nodes
                boolean told = owner.equals("client") && serial.equals(serial(node, "server"));
                if (!serial.isEmpty() && !serial.equals("none") && !told && days(node, owner) < DAYS_TO_RENEW) {
                    holders.computeIfAbsent(serial, _ -> new ArrayList<>()).add(node);
                }
            }
            holders.values().forEach(nodes -> tasks.add(expiring(owner, nodes)));
        }
    }

    private static String serial(NodeReport node, String owner) {
        return node.info().text("tls_" + owner + "_cert_serial");
    }

    private static long days(NodeReport node, String owner) {
        return Math.floorDiv(node.info().number("tls_" + owner + "_cert_expires_in_seconds"), SECONDS_A_DAY);
    }

    private Finding expiring(String owner, List<NodeReport> nodes) {
        long days = days(nodes.getFirst(), owner);
        String holder = nodes.size() == 1 ? nodes.getFirst().address().toString() : nodes.size() + " nodes";
        return new Finding(Kind.CERTIFICATE, "the " + (owner.equals("ca") ? "CA" : owner) + " certificate of " + holder
                + (days < 0 ? " has expired" : " expires in " + counted(days)),
                "Replace its files, and run " + survey.command("call", "CONFIG SET tls-auto-reload-interval 60"),
                nodes.stream().map(node -> node.address().toString()).toList(), SlotSet.EMPTY, days < 1 ? Urgency.DEADLINE : Urgency.NONE);
    }

    private void backup() {
        long now = survey.answering().stream().mapToLong(node -> node.info().number("server_time_usec") / MICROS).max().orElse(0);
        long days = (now - survey.lastBackup()) / SECONDS_A_DAY;
        if (survey.lastBackup() > 0 && days >= DAYS_BETWEEN_BACKUPS) {
            tasks.add(new Finding(Kind.BACKUP_OLD, "the last backup is " + counted(days) + " old",
                    "Run " + survey.command("backup", "backup-$(date +%F)"), List.of(), SlotSet.EMPTY));
        }
    }

    private static String counted(long days) {
        return days + (days == 1 ? " day" : " days");
    }
}
