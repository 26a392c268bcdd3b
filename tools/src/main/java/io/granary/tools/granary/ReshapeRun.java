package io.granary.tools.granary;

import io.granary.tools.client.Address;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.Survival;
import io.granary.tools.move.EarlierMigrations;
import io.granary.tools.move.Leftovers;
import io.granary.tools.move.MoveStyle;
import io.granary.tools.plan.Plan;
import io.granary.tools.shape.Reshaping;
import io.granary.tools.shape.Shape;
import io.granary.tools.shape.Step;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Runs a {@link Reshaping} for a subcommand, and prints its plan, its progress and its result. */
final class ReshapeRun implements Reshaping.Operator {

    enum Mode { PLAN, ASK, EXECUTE }

    private final ClusterOptions options;
    private final Screen screen;
    private final PlanVerb slots;
    private final Mode mode;
    private final Deadline.Step beforeMigration;
    private final List<Map<String, Object>> planned = new ArrayList<>();
    private final List<Map<String, Object>> executed = new ArrayList<>();

    ReshapeRun(ClusterOptions options, MoveStyle style, Mode mode) {
        this(options, style, mode, () -> { });
    }

    ReshapeRun(ClusterOptions options, MoveStyle style, Mode mode, Deadline.Step beforeMigration) {
        this.options = options;
        this.mode = mode;
        this.beforeMigration = beforeMigration;
        screen = options.screen();
        slots = new PlanVerb(options, style);
    }

    /** Returns the document for {@code --json}. */
    Map<String, Object> run(List<Address> members, Shape shape) throws IOException {
        Optional<Survey> result = new Reshaping(members, shape, options.access(), options.patientAccess().timeoutMs(), this).run();
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("ok", true);
        facts.put("plan", planned);
        facts.put("executed", executed);
        result.ifPresent(cluster -> {
            facts.put("nodes", cluster.reports().stream().map(NodeFacts::of).toList());
            Survival.of(cluster).ifPresent(survival -> screen.say("Survives: " + survival.withAdvice()));
            screen.say(screen.good("The cluster has " + shape));
        });
        return facts;
    }

    @Override
    public boolean approves(List<Step> plan, Survey nodes) throws IOException {
        boolean asks = mode == Mode.ASK && !plan.isEmpty();
        Consumer<String> print = asks ? screen::sayAlways : screen::say;
        print.accept(plan.isEmpty() ? "Nothing to change" : "Plan:");
        for (Step step : plan) {
            planned.add(facts(step, nodes));
            print.accept("  " + planned.size() + ". " + step.text(nodes));
        }
        if (asks) {
            options.consent().require(screen, "Do this?");
        }
        return mode != Mode.PLAN;
    }

    @Override
    public void begins(Step step, Survey nodes) {
        executed.add(facts(step, nodes));
        screen.sayAlways("... " + step.text(nodes));
    }

    private static Map<String, Object> facts(Step step, Survey nodes) {
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("action", step.action());
        facts.put("nodes", step.nodes().stream().map(nodes::name).toList());
        facts.put("text", step.text(nodes));
        return facts;
    }

    @Override
    public void note(String text) {
        screen.warn(text);
    }

    @Override
    public void finishMigrations(Survey cluster) throws IOException {
        EarlierMigrations.await(cluster, options.patientAccess(), screen::say);
        Survey now = cluster.again(options.access());
        Leftovers leftovers = slots.leftovers(now);
        slots.show(leftovers);
        slots.settle(now, leftovers);
    }

    @Override
    public void migrate(Survey cluster, Plan plan) throws IOException {
        beforeMigration.take();
        slots.carryOut(cluster, slots.leftovers(cluster), plan, executed.getLast());
    }
}
