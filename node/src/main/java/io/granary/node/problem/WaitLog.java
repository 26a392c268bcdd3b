package io.granary.node.problem;

import io.granary.node.log.NodeLog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Logs each wait that has a {@link WayOut} once, when it has lasted longer than a failover or a restart usually does. For one thread. */
public final class WaitLog {

    private static final int PERIODS_BEFORE_LOGGING = 3;

    private final NodeLog log;
    /** For each present advice, the number of lists in succession that have had it. */
    private Map<String, Long> lists = Map.of();

    public WaitLog(NodeLog log) {
        this.log = log;
    }

    /** Called every {@link Problems#PERIOD_MS}. The worst problem speaks for the others with the same advice. */
    public void note(List<Problems.Open> worstFirst) {
        Map<String, Long> lasting = new HashMap<>();
        for (Problems.Open open : worstFirst) {
            Problem problem = open.problem();
            if (problem.wayOut() != null && !lasting.containsKey(problem.advice())) {
                long periods = lists.getOrDefault(problem.advice(), 0L);
                lasting.put(problem.advice(), periods + 1);
                if (periods == PERIODS_BEFORE_LOGGING) {
                    log.warning("This node " + problem.cause() + ". " + problem.advice());
                }
            }
        }
        lists = lasting;
    }
}
