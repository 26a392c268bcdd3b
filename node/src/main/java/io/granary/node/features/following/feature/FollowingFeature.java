package io.granary.node.features.following.feature;

import io.granary.node.client.ClientRegistry;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.features.NodeFeature;
import io.granary.node.features.following.FollowCommands;
import io.granary.node.features.following.FollowedCommand;
import io.granary.node.features.following.Following;
import io.granary.node.features.following.PlanChanges;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.Runner;
import io.granary.node.features.following.pair.ActiveSite;
import io.granary.node.features.following.pair.PairOfSites;
import io.granary.node.features.following.takeover.OldServers;
import io.granary.node.info.InfoSection;
import io.granary.node.problem.ProblemReport;
import io.granary.node.replication.replicas.AwaitedReplica;
import io.granary.node.replication.replicas.Replicas;
import io.granary.persistence.disk.Disk;
import io.granary.slots.command.Body;
import io.granary.slots.command.Command;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/** Following as a feature of a node. It wires the plan, the runner and the commands. Without a cluster, it only has the commands. */
public final class FollowingFeature implements NodeFeature {

    private final boolean clustered;
    private final Following following;
    private final LinkServices services;
    private final Runner runner;
    private final OldServers oldServers;
    private final PairOfSites pair;
    private final AwaitedReplica awaited;
    private final FollowCommands commands;
    private final FollowingSection section;

    public FollowingFeature(
            boolean clustered, FollowedCommand followed, LinkServices services, Replicas replicas, ClientRegistry registry, Disk disk) {
        this.clustered = clustered;
        this.services = services;
        awaited = replicas.awaited();
        following = services.following();
        PlanChanges plans = new PlanChanges(following, services.view(), services.nodes(), services.clock(), services.log(),
                services.threads());
        oldServers = new OldServers(services, plans);
        ActiveSite activeSite = new ActiveSite(services);
        runner = new Runner(services, disk, services.configuration().directory().resolve("following"),
                plan -> plan.isOfPair() ? activeSite : oldServers);
        pair = new PairOfSites(services, plans, runner, activeSite, replicas, registry);
        section = new FollowingSection(following, runner, oldServers, pair);
        Body<NodeCall> reports = new LinkReports(runner, oldServers, pair, services)::run;
        commands = new FollowCommands(clustered, plans, followed, call -> {
            String name = call.request().toText(2).toUpperCase(Locale.ROOT);
            Objects.requireNonNullElse(pair.subcommand(name), reports).run(call);
        }, services.threads());
    }

    @Override
    public List<Command<NodeCall>> commands() {
        return commands.table();
    }

    @Override
    public List<InfoSection> sections() {
        return List.of(section);
    }

    @Override
    public void report(ProblemReport report) {
        section.report(report);
        pair.report(report);
    }

    @Override
    public void serving() {
        if (clustered) {
            following.start(services.commands());
            following.onChange(runner::planned);
            pair.start();
        }
    }

    @Override
    public void stop() {
        pair.close();
        oldServers.close();
        runner.close();
        awaited.release();
        following.close();
    }
}
