package io.granary.node.http;

import io.granary.node.condition.NodeCondition;
import io.granary.node.fault.Faults;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.Problems;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/** The paths of the metrics port. */
public final class MetricsRoutes {

    /** Makes the text of {@code /metrics}. */
    @FunctionalInterface
    public interface Page {

        /** @param local whether the reader runs on this machine */
        String text(boolean local);
    }

    private final Page page;
    private final Problems problems;
    private final Liveness liveness;
    private final Readiness readiness;
    private final IntPredicate servesStandalone;
    private final NodeCondition condition;
    private final Faults faults;

    /** @param servesStandalone whether this node serves a standalone server inside the cluster */
    public MetricsRoutes(
            Page page, Problems problems, Liveness liveness, Readiness readiness, IntPredicate servesStandalone,
            NodeCondition condition, Faults faults) {
        this.page = page;
        this.problems = problems;
        this.liveness = liveness;
        this.readiness = readiness;
        this.servesStandalone = servesStandalone;
        this.condition = condition;
        this.faults = faults;
    }

    /** Answers a GET, at once or soon. */
    void get(String path, boolean local, ScheduledExecutorService executor, Consumer<Answer> answered) {
        try {
            switch (path) {
                case "/metrics" -> answered.accept(Answer.metrics(page.text(local)));
                case "/healthz" -> liveness.ask(executor, reason -> answered.accept(Answer.verdict(reason).plus(problemLines())));
                case "/readyz" -> answered.accept(Answer.verdict(readiness.reason()));
                case "/standalonez" -> answered.accept(standalone(0));
                case "/standalonez/2" -> answered.accept(standalone(1));
                case "/standalonez/3" -> answered.accept(standalone(2));
                case "/standalonez/4" -> answered.accept(standalone(3));
                default -> answered.accept(Answer.refusal(HttpResponseStatus.NOT_FOUND));
            }
        } catch (RuntimeException | Error fault) {
            faults.report("the metrics port", fault);
            answered.accept(Answer.refusal(HttpResponseStatus.INTERNAL_SERVER_ERROR));
        }
    }

    /**
     * The problems, without their causes: the port has no password, and a cause may quote a user's name or the error of a database.
     * A healthy node has no lines, because scripts compare its answer with "ok", also while they wait for a new node.
     */
    private String problemLines() {
        List<Problem> open = problems.now().stream().map(Problems.Open::problem).toList();
        boolean healthy = open.stream().allMatch(problem -> problem.effect() == Effect.NONE || problem.code() == ProblemCode.NO_CLUSTER);
        return healthy ? "" : open.stream()
                .map(problem -> problem.code().label() + " (" + problem.effect().label() + "): " + problem.code().advice() + "\n")
                .distinct().collect(Collectors.joining());
    }

    private Answer standalone(int server) {
        if (condition.isInactiveSite()) {
            return Answer.verdict("this site is not active");
        }
        return Answer.verdict(servesStandalone.test(server) ? "" : "another node serves the standalone server");
    }
}
