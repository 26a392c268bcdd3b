package io.granary.tools.dashboard;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.granary.persistence.disk.PrivateFiles;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Failover;
import io.granary.tools.cluster.Failover.Manner;
import io.granary.tools.cluster.Joining;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * The changes of a cluster that the page offers. The user sees a plan first, and the verb of the CLI that carries it out begins
 * only with the user's consent, and only if the cluster is still as it was for the plan. One verb runs at a time.
 */
final class Actions {

    private static final int PLANS_KEPT = 20;
    private static final String SAMPLE_SECONDS = "2";

    /** @param words the verb that carries the plan out */
    private record Plan(String title, PlanBasis basis, List<String> words) {}

    /** A plan as sentences. */
    record Steps(String id, List<String> steps) {}

    /** What the running verb, or the last one, has printed. */
    record Work(long startedMs, String title, List<String> lines, boolean running, boolean ok) {}

    private final Verbs verbs;
    private final Access access;
    private final Supplier<Picture> picture;
    private final Feed feed;
    private final Map<String, Plan> plans = new LinkedHashMap<>();
    private final AtomicBoolean busy = new AtomicBoolean();
    private int lastId;

    Actions(Verbs verbs, Access access, Supplier<Picture> picture, Feed feed) {
        this.verbs = verbs;
        this.access = access;
        this.picture = picture;
        this.feed = feed;
    }

    Map<String, Route> routes() {
        return Map.of("plan-rebalance", this::planRebalance, "plan-failover", this::planFailover,
                "plan-add-node", this::planAddNode, "run", this::run);
    }

    private synchronized String keep(String title, Survey basis, List<String> words) {
        String id = Integer.toString(++lastId);
        plans.put(id, new Plan(title, PlanBasis.of(basis), words));
        if (plans.size() > PLANS_KEPT) {
            plans.remove(plans.keySet().iterator().next());
        }
        return id;
    }

    /** A node that answers, through which a verb finds the cluster. */
    private Address member() throws IOException {
        return picture.get().answering().stream().map(NodePicture::address).findFirst()
                .orElseThrow(() -> new IOException("no node of the cluster answers"));
    }

    private Survey survey() throws IOException {
        return Survey.spreadingFrom(List.of(member()), access).members();
    }

    /**
     * Returns the document that {@code granary rebalance --dry-run --json} prints, which {@code granary apply} carries out, with the
     * warnings of that verb.
     */
    private ObjectNode planRebalance(Map<String, String> parameters) throws IOException {
        Survey survey = survey();
        List<String> words = new ArrayList<>(List.of("rebalance", member().toString(), "--dry-run", "--json",
                "--by", parameters.getOrDefault("by", "slots"), "--sample", SAMPLE_SECONDS));
        if (parameters.getOrDefault("empty", "").equals("true")) {
            words.add("--use-empty-primaries");
        }
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int code = verbs.run(words, new PrintWriter(out), new PrintWriter(err));
        if (code != 0) {
            throw new IOException(err.toString().strip());
        }
        ObjectNode plan = (ObjectNode) Json.read(out.toString().getBytes(StandardCharsets.UTF_8));
        Path file = Files.createTempFile("granary-plan", ".json");
        file.toFile().deleteOnExit();
        PrivateFiles.write(file, out.toString().getBytes(StandardCharsets.UTF_8));
        err.toString().lines().map(line -> line.replaceFirst("^granary: ", "")).forEach(plan.putArray("warnings")::add);
        return plan.put("id", keep("Rebalance", survey, List.of("apply", file.toString())));
    }

    private Steps planFailover(Map<String, String> parameters) throws IOException {
        Survey survey = survey();
        String id = parameters.getOrDefault("node", "");
        NodeReport node = survey.find(id).orElseThrow(() -> new IOException("node " + id + " is not in the cluster any more"));
        // the button that the user has pressed was made for one role of the node
        if (parameters.getOrDefault("role", "").equals(node.isPrimary() ? "replica" : "primary")) {
            throw new IOException(node.address() + (node.isPrimary() ? " is already the primary" : " is already a replica"));
        }
        NodeReport primary = node.isPrimary() ? node : survey.find(node.self().primaryId())
                .orElseThrow(() -> new IOException(node.address() + " has no primary that is known"));
        Manner manner = primary.reachable() ? Manner.HAND_OVER : Manner.FORCE;
        NodeReport successor = new Failover(survey, access).candidate(node, manner, _ -> true)
                .orElseThrow(() -> new IOException(node.address() + " has no replica that could take over"));
        List<String> words = new ArrayList<>(List.of("failover", member().toString(), successor.id(), "--only-replica"));
        List<String> steps = new ArrayList<>();
        steps.add(String.format(
                Locale.ROOT, "%s becomes the primary of %,d slots.", successor.address(), primary.slots().size()));
        if (manner == Manner.HAND_OVER) {
            steps.add(primary.address() + " hands over and becomes its replica. Clients wait for a moment. No write is lost.");
        } else {
            words.add("--force");
            steps.add(primary.address() + " does not answer and is not asked. Writes that " + successor.address()
                    + " has not received are lost.");
        }
        return new Steps(keep("Failover to " + successor.address(), survey, words), steps);
    }

    private Steps planAddNode(Map<String, String> parameters) throws IOException {
        Address address = Address.parse(parameters.getOrDefault("address", "").strip()).resolved();
        Survey survey = survey();
        NodeReport fresh = NodeReport.of(address, access);
        fresh.requireReachable();
        try (Links links = new Links(access)) {
            Joining joining = new Joining(survey, fresh, links);
            String objection = joining.isMember() ? address + " is a member already" : joining.objection().orElse(null);
            if (objection != null) {
                throw new IOException(objection);
            }
        }
        List<String> words = new ArrayList<>(List.of("add-node", address.toString(), member().toString()));
        List<String> steps = new ArrayList<>(List.of(address + " (" + fresh.version() + ") is empty and joins the cluster."));
        if (parameters.getOrDefault("role", "").equals("replica")) {
            NodeReport primary = Joining.primaryInNeed(survey, fresh)
                    .orElseThrow(() -> new IOException("no primary of the cluster owns slots"));
            words.addAll(List.of("--primary-id", primary.id()));
            steps.add("It becomes a replica of " + primary.address() + " and receives all its data.");
        } else {
            steps.add("It becomes a primary without slots. A rebalance gives it some.");
        }
        if (survey.voters().areNamed()) {
            steps.add("It gets a vote if that completes an odd number of voters, three or more.");
        }
        return new Steps(keep("Add " + address, survey, words), steps);
    }

    /** Begins to carry out a plan that the user has seen. */
    private Map<String, Boolean> run(Map<String, String> parameters) throws IOException {
        Plan plan;
        synchronized (this) {
            plan = plans.remove(parameters.getOrDefault("plan", ""));
        }
        if (plan == null) {
            throw new IOException("this plan is not known any more; make a new one");
        }
        Optional<String> change = plan.basis().changeIn(PlanBasis.of(survey()));
        if (change.isPresent()) {
            throw new IOException("nothing was done, because the cluster has changed since this plan was made: " + change.get());
        }
        if (!busy.compareAndSet(false, true)) {
            throw new IOException("another change of the cluster is running; wait for its end");
        }
        Thread.ofVirtual().name("action").start(() -> carryOut(plan));
        return Map.of("ok", true);
    }

    private void carryOut(Plan plan) {
        long startedMs = System.currentTimeMillis();
        Output[] output = new Output[1];
        output[0] = new Output(() -> feed.publish("work", new Work(startedMs, plan.title(), output[0].lines(), true, false)));
        PrintWriter out = new PrintWriter(output[0]);
        int code = 1;
        try {
            feed.publish("work", new Work(startedMs, plan.title(), List.of(), true, false));
            code = verbs.run(plan.words(), out, out);
        } finally {
            busy.set(false);
            feed.publish("work", new Work(startedMs, plan.title(), output[0].lines(), false, code == 0));
        }
    }
}
