package io.granary.tools.sites.plays;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import io.granary.tools.sites.Line;
import io.granary.tools.sites.Site;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/** Carries out faults, repairs them, and tells the checks what the faults excuse. For one thread. */
final class Damage {

    private static final int PAUSE_MS = 2 * Site.NODE_TIMEOUT_MS;
    private static final int NARROW_BYTES_PER_SECOND = 20_000;

    private final Map<Site, Applications> sites;
    private final Set<Site> durable;
    private final Line line;
    private final Roles roles;
    private final Ledger ledger;
    /** The nodes of each site, with the runner first. A fault must not wait for answers, or it would miss its moment. */
    private List<SimulatedServer> ofActive = List.of();
    private List<SimulatedServer> ofStandby = List.of();
    private Site active;
    private Site standby;

    /** @param durable the sites that promise to keep each acknowledged write */
    Damage(Map<Site, Applications> sites, Set<Site> durable, Line line, Roles roles, Ledger ledger) {
        this.sites = sites;
        this.durable = durable;
        this.line = line;
        this.roles = roles;
        this.ledger = ledger;
        active = roles.active();
        standby = roles.standby();
    }

    boolean keepsAllWrites(Site site) {
        return durable.contains(site);
    }

    /** Decides which nodes the next faults mean. */
    void aim() {
        active = roles.active();
        standby = roles.standby();
        ofActive = runnerFirst(active);
        ofStandby = runnerFirst(standby);
    }

    private static List<SimulatedServer> runnerFirst(Site site) {
        List<SimulatedServer> servers = new ArrayList<>(site.servers());
        site.running().stream().filter(server -> tell(site, server, "CLUSTER", "NODES").lines()
                .anyMatch(node -> node.matches(".* myself,.* connected 0\\b.*"))).findFirst().ifPresent(runner -> {
                    servers.remove(runner);
                    servers.addFirst(runner);
                });
        return servers;
    }

    void strike(Fault fault) {
        Simulation.note("fault: " + fault);
        Site site = fault.atActiveSite() ? active : standby;
        List<SimulatedServer> servers = fault.atActiveSite() ? ofActive : ofStandby;
        SimulatedServer server = servers.get(fault.choice() % servers.size());
        switch (fault.kind()) {
            case KILL -> kill(site, List.of(server), false);
            case POWER -> kill(site, List.of(server), true);
            case KILL_SITE -> kill(site, servers, false);
            case POWER_SITE -> kill(site, servers, true);
            case PAUSE -> pause(site, server);
            case ISOLATION -> isolate(site, server);
            case FAILOVER -> {
                roles.disturb(site);
                tell(site, servers.get(servers.size() - 1 - fault.choice() % ((servers.size() + 1) / 2)), "CLUSTER", "FAILOVER");
            }
            case SLOT_MOVE -> move(site, Place.ALL.get(fault.choice() % Place.ALL.size()).slot());
            case SAVE -> servers.forEach(each -> tell(site, each, "SAVE"));
            case CUT -> line.cut();
            case ONE_WAY_CUT -> line.cutFrom(site);
            case RESET -> line.reset();
            case NARROW_LINE -> line.bytesPerSecond((long) NARROW_BYTES_PER_SECOND << fault.choice() % 4);
        }
    }

    private void kill(Site site, List<SimulatedServer> servers, boolean withoutPower) {
        roles.disturb(site);
        servers.forEach(server -> server.kill(withoutPower));
        if (!durable.contains(site) && roles.mayBeActive(site)) {
            ledger.mayLoseWrites(site);
        } else if (!durable.contains(site)) {
            ledger.mayLoseWritesOf(roles.epoch() - 1);
        }
    }

    /** Without a quorum, a primary that is replaced while it runs may lose writes at any later time. So this spares such a site. */
    private void pause(Site site, SimulatedServer server) {
        if (durable.contains(site) && server.isRunning() && server.host().pause()) {
            roles.disturb(site);
            Pause.ms(PAUSE_MS);
            server.host().resume();
        }
    }

    private void isolate(Site site, SimulatedServer server) {
        if (durable.contains(site)) {
            roles.disturb(site);
            withOthers(site, server, (one, other) -> one.host().cutTowards(other.host()));
        }
    }

    private static void withOthers(Site site, SimulatedServer server, BiConsumer<SimulatedServer, SimulatedServer> action) {
        site.servers().stream().filter(other -> other != server).forEach(other -> {
            action.accept(server, other);
            action.accept(other, server);
        });
    }

    /** Only the owner accepts the order, and only for another primary. */
    private void move(Site site, int slot) {
        roles.disturb(site);
        for (SimulatedServer target : site.running()) {
            String id = tell(site, target, "CLUSTER", "MYID");
            if (site.running().stream().anyMatch(
                    server -> tell(site, server, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", id).equals("OK"))) {
                return;
            }
        }
    }

    /** The reply of a node; empty if it gives none. */
    static String tell(Site site, SimulatedServer server, Object... words) {
        try {
            return server.isRunning() ? site.ask(server, words) : "";
        } catch (UncheckedIOException _) {
            return "";
        }
    }

    /** The sites come first, so they have to decide for a moment without each other. */
    void repair() {
        repair(roles.standby());
        repair(roles.active());
        line.heal();
        line.bytesPerSecond(Long.MAX_VALUE);
    }

    void repair(Site site) {
        if (site.running().isEmpty()) {
            sites.get(site).restartsAfter(roles.epoch());
        }
        site.servers().forEach(server -> withOthers(site, server, (one, other) -> one.host().healTowards(other.host())));
        site.start();
    }
}
