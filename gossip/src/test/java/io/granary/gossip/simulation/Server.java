package io.granary.gossip.simulation;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import java.util.List;

/** How a simulated node looks to the others. It always runs the present state machine, and only its messages differ. */
enum Server {
    GRANARY,
    REDIS;

    BusMessage translate(BusMessage message) {
        return this == GRANARY ? message : asRedis(message);
    }

    private static BusMessage asRedis(BusMessage message) {
        BusHeader own = message.header();
        int flags = own.messageFlags() & (BusHeader.PAUSED | BusHeader.FORCE_ACK);
        BusHeader header = new BusHeader(
                own.sender(), own.currentEpoch(), own.configEpoch(), own.offset(), own.slots(), own.primary(), own.ip(), own.port(),
                own.secondPort(), own.busPort(), own.flags(), own.ok(), flags, null);
        return switch (message) {
            case BusMessage.Heartbeat each -> new BusMessage.Heartbeat(each.type(), header, each.gossip(), List.of());
            case BusMessage.Fail each -> new BusMessage.Fail(header, each.node());
            case BusMessage.Update each -> new BusMessage.Update(header, each.configEpoch(), each.node(), each.slots());
            case BusMessage.FailoverAuthRequest _ -> new BusMessage.FailoverAuthRequest(header);
            case BusMessage.FailoverAuthAck _ -> new BusMessage.FailoverAuthAck(header);
            case BusMessage.MfStart _ -> new BusMessage.MfStart(header);
            case BusMessage.Publish _, BusMessage.Module _ -> throw new AssertionError("the machine sends no " + message.type());
        };
    }
}
