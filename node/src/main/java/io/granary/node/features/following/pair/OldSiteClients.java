package io.granary.node.features.following.pair;

import io.granary.node.client.ClientRegistry;
import io.granary.node.client.ClientSession;
import io.granary.node.features.following.Following;
import io.granary.node.features.following.Site;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Group;

/**
 * Closes the connections of applications when the other site takes over, so that they resolve their server again. Otherwise a writer would
 * get READONLY forever, and a subscriber or a blocked worker would receive nothing. A client that connects later stays, because a standby
 * serves reads.
 */
final class OldSiteClients {

    private final Following following;
    private final ClientRegistry registry;
    /** Whether the last epoch that this node has seen belongs to its site. */
    private boolean hadEpoch;

    OldSiteClients(Following following, ClientRegistry registry) {
        this.following = following;
        this.registry = registry;
    }

    /** Called when the site or its state has changed, and clients already get the new error. For one thread at a time. */
    void changed() {
        Site site = following.site();
        if (hadEpoch && site != null && !site.isActive()) {
            registry.all().forEach(session -> session.relocation().dismissIf(OldSiteClients::isApplication));
        }
        hadEpoch = site != null && site.isActive();
    }

    /**
     * The port of the cluster also serves the nodes of both sites, the CLI and the monitoring. The switch itself needs their connections.
     */
    private static boolean isApplication(ClientSession session) {
        if (session.follower() != null || session.ofPrimary()) {
            return false;
        }
        if (session.standalone() || session.subscribed() || session.tracking() != null || session.profile().lastWriteOffset() > 0) {
            return true;
        }
        Command<?> last = session.profile().lastCommand();
        return last != null && !last.is(CommandFlag.NO_AUTH) && !last.is(CommandFlag.ADMIN)
                && last.group() != Group.SERVER && last.group() != Group.CLUSTER;
    }
}
