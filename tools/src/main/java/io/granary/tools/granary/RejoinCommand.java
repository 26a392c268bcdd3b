package io.granary.tools.granary;

import io.granary.tools.backup.Backup;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Checkup;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.SiteRole;
import io.granary.tools.cluster.Survey;
import io.granary.tools.following.Follower;
import io.granary.tools.move.MoveStyle;
import io.granary.tools.surplus.Gap;
import io.granary.tools.surplus.Surplus;
import io.granary.tools.surplus.TakeOver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary rejoin}: saves the surplus of a closed site, and makes it the standby of the site that has taken over. */
@Command(name = "rejoin",
        description = {
            "Turns the old site into the standby after take-over --lost.",
            "First saves the surplus, the keys whose last changes were never replicated, and reports the slots for which that list "
                    + "may be incomplete. After confirmation, the site's data is replaced with a copy of the other site. To resume "
                    + "after an interruption, repeat the command with the same directory."})
final class RejoinCommand implements Callable<Integer> {

    @Parameters(arity = "0..2", paramLabel = "HOST:PORT", description = ClusterOptions.ANY_NODE)
    private List<String> node = List.of();

    @Option(names = "--surplus", required = true, paramLabel = "DIR",
            description = "a new directory for the surplus, with enough space for a full backup of the site")
    private Path folder = Path.of("");

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        Survey site = new PlanVerb(options, MoveStyle.USUAL).soundCluster(options.seeds(node), true);
        TakeOver takeOver = takeOver(site);
        Surplus surplus = new Surplus(folder, takeOver);
        Surplus.Result result;
        if (roles(site).stream().anyMatch(role -> role.isStandby() && role.epoch() == takeOver.epoch())) {
            result = surplus.saved().orElseThrow(() -> new IOException("this site is the standby of " + takeOver.other()
                    + " already, and " + folder + " holds no surplus of it"));
            tell(surplus, result);
        } else {
            result = save(closed(site, takeOver), surplus);
            tell(surplus, result);
            requireActiveOther(site, takeOver);
            options.consent().require(options.screen(),
                    "Replace the keys, users, functions, indexes and settings of this site by those of " + takeOver.other() + "?");
        }
        follow(site, takeOver);
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("ok", true);
        facts.put("folder", folder.toString());
        facts.putAll(result.facts());
        options.screen().print(facts);
        options.screen().say(options.screen().good("This site is the standby of " + takeOver.other()) + "; " + site.command("following", "")
                + " shows how far its copy is");
        return ExitCode.OK;
    }

    private TakeOver takeOver(Survey site) throws IOException {
        try (Follower follower = new Follower(site, options.access())) {
            return TakeOver.of(follower.state().pair().orElseThrow(
                    () -> new IOException("the cluster belongs to no pair of sites; granary follow ACTIVE STANDBY --standby makes one")));
        }
    }

    private static List<SiteRole> roles(Survey site) {
        return site.answering().stream().flatMap(each -> SiteRole.of(each).stream()).toList();
    }

    /** The site, as soon as none of its nodes accepts writes. A replica counts too, because it may be promoted. */
    private Survey closed(Survey site, TakeOver takeOver) throws IOException {
        Survey closed = await(site, role -> role.isClosed() && role.epoch() == takeOver.epoch(), "has not heard of the take-over yet");
        PlanVerb.requireSound(closed);
        return closed;
    }

    /** Waits until all nodes that answer have a role. */
    private Survey await(Survey site, Predicate<SiteRole> wanted, String lack) throws IOException {
        Predicate<NodeReport> late = each -> SiteRole.of(each).filter(wanted).isEmpty();
        Predicate<Survey> reached = now -> !now.answering().isEmpty() && now.answering().stream().noneMatch(late);
        Survey last = options.deadline().poll(() -> site.again(options.access()), reached);
        if (!reached.test(last)) {
            throw new ClusterUnhealthy(last.answering().stream().filter(late).findFirst().map(each -> each.address() + " " + lack)
                    .orElse("no node answers") + "; granary check tells more, and the same command continues");
        }
        return last;
    }

    private Surplus.Result save(Survey site, Surplus surplus) throws IOException {
        return surplus.save(site.primaries(), options.patientAccess(), backup -> take(backup, site));
    }

    private void take(Backup backup, Survey site) throws IOException {
        BackupWork work = new BackupWork(backup, site, options.access());
        try (ProgressLine _ = new ProgressLine(options.screen(), work, "the same command continues")) {
            backup.take(site, options.patientAccess(), each -> work.finished(each.primary()), options.screen()::warn);
        }
    }

    /**
     * A standby counts as incomplete until its copy has arrived. So the site stays closed, and can take over again, while no copy can come.
     */
    private void requireActiveOther(Survey site, TakeOver takeOver) throws IOException {
        if (!options.deadline().await(() -> takeOver(site).otherIsActive())) {
            throw new ClusterUnhealthy("this site stays closed, because " + takeOver.other() + " does not answer as the active site. The "
                    + "surplus is saved; granary check tells more, and the same command continues");
        }
    }

    private void follow(Survey site, TakeOver takeOver) throws IOException {
        try (Connection connection = Connection.open(site.primaries().getFirst().address(), options.patientAccess())) {
            connection.call("CLUSTER", "FOLLOW", "REJOIN", takeOver.epoch());
        }
        await(site, SiteRole::isStandby, "does not follow yet");
    }

    private void tell(Surplus surplus, Surplus.Result result) {
        Screen screen = options.screen();
        screen.say(screen.good("The surplus is in " + folder) + ": " + Table.counted(result.changed(), "changed key", "changed keys") + ", "
                + Table.counted(result.deleted(), "deleted key", "deleted keys"));
        screen.say(surplus.list() + " lists them, and granary restore reads the directory. " + surplus.site()
                + " is a backup of the whole site");
        screen.say("Changes of users, functions, indexes and settings are not listed, and are only in that backup");
        for (Gap gap : result.gaps()) {
            screen.warn("granary: a gap in " + Checkup.slots(gap.slots()) + ": " + gap.reason()
                    + (gap.lost() ? "" : ". Their surplus is only in " + surplus.site()));
        }
    }
}
