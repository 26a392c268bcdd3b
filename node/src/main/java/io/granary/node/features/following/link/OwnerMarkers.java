package io.granary.node.features.following.link;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.features.following.SlotMarkers;
import io.granary.node.network.NodeConnection;
import io.granary.resp.Frame;
import io.granary.slots.command.Errors;
import java.io.IOException;

/**
 * Reads the markers of all owners in this site, before it takes over.
 *
 * <pre>
 * CLUSTER FOLLOW MARKERS [FINAL]     the {@link SlotMarkers} of this owner. With FINAL, it ends the connections that carry steps
 * </pre>
 */
public final class OwnerMarkers {

    private static final int REPLY_TIMEOUT_MS = 5000;
    private static final int STORED_MS = 1000;

    private final LinkServices services;

    public OwnerMarkers(LinkServices services) {
        this.services = services;
    }

    /** A slot whose owner has failed has no marker, so it counts as incomplete. */
    public SlotMarkers read(ClusterView view, boolean isFinal) throws IOException {
        SlotMarkers markers = new SlotMarkers();
        for (NodeView owner : view.nodes()) {
            if (owner.id().equals(view.myself().id())) {
                markers.add(ownMarkers(isFinal));
            } else if (!view.ownedBy(owner).isEmpty() && !owner.is(NodeFlag.FAIL)) {
                try (NodeConnection connection = services.nodes().open(owner)) {
                    markers.add(isFinal ? connection.order(REPLY_TIMEOUT_MS, "CLUSTER", "FOLLOW", "MARKERS", "FINAL")
                            : connection.order(REPLY_TIMEOUT_MS, "CLUSTER", "FOLLOW", "MARKERS"));
                } catch (IOException failure) {
                    throw new IOException("Node " + owner.address() + " of this site does not answer: " + failure.getMessage(), failure);
                }
            }
        }
        return markers;
    }

    public void answer(NodeCall call) {
        boolean isFinal = call.argc() == 4 && call.is(3, "FINAL");
        if (call.argc() != 3 && !isFinal) {
            throw Errors.SYNTAX;
        }
        new DeferredReplies(services).defer(call, REPLY_TIMEOUT_MS, () -> Frame.Bulk.of(ownMarkers(isFinal)));
    }

    private String ownMarkers(boolean isFinal) throws IOException {
        if (isFinal) {
            // a connection that the runner has closed may still hold a step that empties a slot
            services.following().endSteps();
        }
        ClusterView view = services.view().get();
        String text = SlotMarkers.text(services.dispatch().get(), view.ownedBy(view.myself()));
        services.awaitStored(STORED_MS);
        if (!services.awaitLease()) {
            throw new IOException("it is no primary with a valid lease");
        }
        return text;
    }
}
