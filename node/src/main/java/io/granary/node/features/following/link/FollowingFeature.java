package io.granary.node.features.following.link;

import io.granary.node.dispatch.NodeCall;
import io.granary.node.features.NodeFeature;
import io.granary.node.features.following.FollowCommands;
import io.granary.node.features.following.FollowedCommand;
import io.granary.node.features.following.Following;
import io.granary.node.features.following.PlanChanges;
import io.granary.node.info.InfoSection;
import io.granary.node.problem.ProblemReport;
import io.granary.node.replication.replicas.AwaitedReplica;
import io.granary.persistence.disk.Disk;
import io.granary.slots.command.Body;
import io.granary.slots.command.Command;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Following as a part of a node. It connects the plan, the runner and the commands. Without a cluster, it only has the commands. */
public final class FollowingFeature implements NodeFeature {

    private final boolean clustered;
    private final Following following;
    private final LinkServices services;
    private final Runner runner;
    private final SiteWatch watch;
    private final AwaitedReplica awaited;
    private final FollowCommands commands;
    private final FollowingSection section;
    private final PairProblems pairProblems;

    public FollowingFeature(boolean clustered, FollowedCommand followed, LinkServices services, AwaitedReplica awaited, Disk disk) {
        this.clustered = clustered;
        this.services = services;
        this.awaited = awaited;
        following = services.following();
        PlanChanges plans = new PlanChanges(following, services.view(), services.nodes(), services.clock(), services.log(),
                services.threads());
        runner = new Runner(services, disk, services.configuration().directory().resolve("following"), following::inForce, plans::end);
        watch = new SiteWatch(services, runner.completeness()::upToMs);
        watch.onRound(runner.completeness()::heard);
        FollowedDocument document = new FollowedDocument(services);
        section = new FollowingSection(following, runner, watch, document, services.history());
        pairProblems = new PairProblems(services, runner, watch, section::problemOfRunner);
        Map<String, Body<NodeCall>> subcommands = new HashMap<>(new PairCommands(services, plans, watch, pairProblems::keepsUp).subcommands());
        watch.onRound(document::heard);
        subcommands.put("SHARED", document::export);
        LostSite lost = new LostSite(services, plans, runner, watch);
        subcommands.put("LOST", lost::lost);
        subcommands.put("MARKERS", new OwnerMarkers(services)::answer);
        Body<NodeCall> reports = new LinkReports(runner, watch, services)::run;
        SiteSwitch siteSwitch = new SiteSwitch(services, runner, watch, document, plans);
        subcommands.put("SWITCH", new SwitchCommand(services, awaited, new WayBack(services, runner.completeness()))::run);
        subcommands.put("TAKEOVER", call -> {
            if (following.site() == null) {
                reports.run(call);
            } else {
                siteSwitch.takeOver(call);
            }
        });
        commands = new FollowCommands(clustered, following, plans, followed,
                call -> subcommands.getOrDefault(call.request().toText(2).toUpperCase(Locale.ROOT), reports).run(call), services.threads());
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
        pairProblems.report(report);
    }

    @Override
    public void serving() {
        if (clustered) {
            following.start(services.commands());
            following.onChange(runner::planned);
            following.onChange(_ -> watch.changed());
        }
    }

    @Override
    public void stop() {
        watch.close();
        runner.close();
        awaited.release();
        following.close();
    }
}
