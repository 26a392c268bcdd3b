package io.granary.tools.cluster;

import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The problems that INFO and CLUSTER INFO reveal of a node that does not answer PROBLEMS: Redis, Valkey, or a node
 * that denies the command to the user.
 */
final class Guesses {

    /** The code of a node that says {@code cluster_state:fail}, and no more. */
    static final String STATE_FAIL = "state-fail";

    /** The next write may need more than the last percent. */
    private static final double FULL = 0.99;
    private static final int DAYS_TO_RENEW = 14;
    static final long SECONDS_A_DAY = 86_400;

    private final NodeReport node;
    private final InfoText info;
    private final List<Problem> problems = new ArrayList<>();

    private Guesses(NodeReport node) {
        this.node = node;
        this.info = node.info();
    }

    /** @param node has answered all questions */
    static List<NodeProblem> about(NodeReport node) {
        Guesses guesses = new Guesses(node);
        guesses.cluster();
        guesses.memory();
        guesses.files();
        guesses.replication();
        guesses.features();
        guesses.certificates();
        return guesses.problems.stream().map(NodeProblem::guess).toList();
    }

    /** A node that runs, but has not answered all questions. */
    static NodeProblem aboutBusy(NodeReport node) {
        ProblemCode code = node.contact() instanceof Contact.Busy busy ? busy.cause() : ProblemCode.LOADING;
        return NodeProblem.guess(
                new Guesses(node).ofOwnSlots(code, Effect.NO_SERVICE, "runs, but does not report its state: " + node.problem()));
    }

    static NodeProblem stateFail(NodeReport node) {
        String cause = "says cluster_state:" + node.state() + reason(node.cluster(), "cluster_down_reason");
        return new NodeProblem(STATE_FAIL, Effect.NO_SERVICE, 0, SlotSet.ALL, List.of(), cause, "", Map.of());
    }

    /** A node without slots has no clients that need it. */
    private Problem ofOwnSlots(ProblemCode code, Effect effect, String cause) {
        return Problem.of(code, node.slots().isEmpty() ? Effect.AT_RISK : effect, cause).in(node.slots());
    }

    private void cluster() {
        if (info.number("loading") == 1) {
            problems.add(ofOwnSlots(ProblemCode.LOADING, Effect.NO_SERVICE, "is loading its data"));
        }
        node.known().stream().filter(entry -> entry.isFailing() && entry.address() != null).forEach(entry -> problems.add(Problem.of(
                ProblemCode.NODE_UNREACHABLE, Effect.AT_RISK,
                "takes " + entry.address() + " for " + (entry.failed() ? "failed" : "failing")).with(List.of(entry.address().toString()))));
    }

    private void memory() {
        String policy = info.text("maxmemory_policy");
        boolean expiring = info.fields().entrySet().stream()
                .anyMatch(field -> field.getKey().startsWith("db") && field.getValue().matches(".*expires=[1-9].*"));
        boolean evicts = !policy.equals("noeviction") && !(policy.startsWith("volatile") && !expiring);
        if (!node.isPrimary() || evicts || node.maxMemory() == 0 || node.limitedBytes() < FULL * (double) node.maxMemory()) {
            return;
        }
        String limit = " (" + info.text("maxmemory_human") + ")";
        problems.add(node.limitedBytes() >= node.maxMemory()
                ? ofOwnSlots(ProblemCode.MEMORY_FULL, Effect.NO_WRITES, "refuses writes, because its memory is full" + limit)
                : ofOwnSlots(ProblemCode.MEMORY_FULL, Effect.AT_RISK,
                        "will soon refuse writes, because its memory is nearly full" + limit));
    }

    private void files() {
        if (info.text("aof_last_write_status").equals("err")) {
            problems.add(ofOwnSlots(ProblemCode.AOF_FAILED, Effect.NO_WRITES, (node.isPrimary() ? "refuses writes, because it " : "")
                    + "cannot write its append-only file" + reason(info, "aof_last_write_error")));
        } else if (info.text("rdb_last_bgsave_status").equals("err")) {
            // INFO does not tell whether stop-writes-on-bgsave-error applies
            problems.add(ofOwnSlots(ProblemCode.SAVE_FAILED, Effect.AT_RISK, (node.isPrimary() ? "may refuse writes, because it " : "")
                    + "could not save its data" + reason(info, "rdb_last_bgsave_error")));
        }
    }

    /** Only Granary tells the reason. */
    private static String reason(InfoText info, String field) {
        return info.text(field).isEmpty() ? "" : " (" + info.text(field) + ")";
    }

    private void replication() {
        if (!node.inStep() && info.number("loading") != 1) {
            String reason = !info.text("master_link_down_reason").isEmpty() ? ": " + info.text("master_link_down_reason")
                    : info.number("master_sync_in_progress") == 1 ? " yet: a full sync is running" : "";
            problems.add(Problem.of(ProblemCode.REPLICA_LINK, Effect.AT_RISK, "has no link to its primary" + reason));
        }
        info.fields().keySet().stream().filter(field -> field.startsWith("slow_slave")).map(info::parts).forEach(parts -> {
            // a client that has sent SYNC by hand has no port
            if (parts.text("port").matches("\\d{1,5}")) {
                String replica = parts.text("ip") + ":" + parts.text("port");
                problems.add(Problem.of(ProblemCode.REPLICA_SLOW, Effect.AT_RISK,
                                "repeats the full sync of " + replica + ", because clients write faster than it receives")
                        .with(List.of(replica)).fact("waiting-bytes", parts.number("waiting_bytes")));
            }
        });
    }

    private void features() {
        if (info.text("following_up").equals("0")) {
            problems.add(Problem.of(ProblemCode.FOLLOWING_STALLED, Effect.AT_RISK,
                    "does not keep up with " + info.text("following_source") + ", which it follows: " + info.text("following_problem")));
        }
        // a primary that has as many keys again was filled on purpose, for example from a backup
        if (node.isPrimary() && info.number("flushed_keys_kept") > node.keys()) {
            problems.add(Problem.of(ProblemCode.KEYS_FLUSHED, Effect.NONE, "keeps the keys of a flush")
                    .fact("keys", info.number("flushed_keys_kept")));
        }
    }

    private void certificates() {
        for (String owner : List.of("server", "client", "ca")) {
            String serial = info.text("tls_" + owner + "_cert_serial");
            // most nodes show the same certificate to clients and to other nodes
            boolean told = owner.equals("client") && serial.equals(info.text("tls_server_cert_serial"));
            long seconds = info.number("tls_" + owner + "_cert_expires_in_seconds");
            long days = Math.floorDiv(seconds, SECONDS_A_DAY);
            if (!serial.isEmpty() && !serial.equals("none") && !told && days < DAYS_TO_RENEW) {
                problems.add(Problem.of(ProblemCode.CERTIFICATE_EXPIRES, Effect.NONE,
                                "has a " + (owner.equals("ca") ? "CA" : owner) + " certificate that "
                                        + (days < 0 ? "has expired" : "expires in " + Phrases.count(days, "day", "days")))
                        .fact("seconds-left", seconds));
            }
        }
    }
}
