package io.granary.gossip.simulation;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.PingExtension;
import java.util.List;
import java.util.function.UnaryOperator;

/** How a simulated node looks to the others. It always runs the present state machine, and only its messages differ. */
enum Server {
    GRANARY,
    /** Release 0.6 while it logs its in-sync sets, or hears Redis: it voids the records of all terms so far. */
    PREVIOUS_RELEASE,
    REDIS;

    BusMessage translate(BusMessage message) {
        BusHeader header = message.header();
        PingExtension fence = new PingExtension.Fence(header.currentEpoch() + 1);
        return switch (this) {
            case GRANARY -> message;
            case PREVIOUS_RELEASE -> rewrite(message, header.messageFlags() & ~BusHeader.KEEPS_RECORDS, header.stamp(),
                    told -> told.stream().map(each -> each instanceof PingExtension.Fence ? fence : each).toList());
            case REDIS -> rewrite(message, header.messageFlags() & (BusHeader.PAUSED | BusHeader.FORCE_ACK), null, _ -> List.of());
        };
    }

    private static BusMessage rewrite(BusMessage message, int flags, BusHeader.Stamp stamp, UnaryOperator<List<PingExtension>> extensions) {
        BusHeader own = message.header();
        BusHeader header = new BusHeader(
                own.sender(), own.currentEpoch(), own.configEpoch(), own.offset(), own.slots(), own.primary(), own.ip(), own.port(),
                own.secondPort(), own.busPort(), own.flags(), own.ok(), flags, stamp);
        return switch (message) {
            case BusMessage.Heartbeat each ->
                    new BusMessage.Heartbeat(each.type(), header, each.gossip(), extensions.apply(each.extensions()));
            case BusMessage.Fail each -> new BusMessage.Fail(header, each.node());
            case BusMessage.Update each -> new BusMessage.Update(header, each.configEpoch(), each.node(), each.slots());
            case BusMessage.FailoverAuthRequest _ -> new BusMessage.FailoverAuthRequest(header);
            case BusMessage.FailoverAuthAck _ -> new BusMessage.FailoverAuthAck(header);
            case BusMessage.MfStart _ -> new BusMessage.MfStart(header);
            case BusMessage.Publish _, BusMessage.Module _ -> throw new AssertionError("the machine sends no " + message.type());
        };
    }
}
