package io.granary.node.network;

import io.granary.node.acl.Users;
import io.granary.node.config.BooleanSetting;
import io.granary.node.config.Configuration;
import io.granary.node.process.StartFailure;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import java.net.InetSocketAddress;

/** The rule of {@code protected-mode}: while the default user has no password, only clients on this machine may connect. */
public final class ProtectedMode {

    private static final String PROTECTED = "-DENIED Redis is running in protected mode because protected mode is enabled and no"
            + " password is set for the default user. In this mode connections are only accepted from the loopback interface."
            + " If you want to connect from external computers to Redis you may adopt one of the following solutions:"
            + " 1) Just disable protected mode sending the command 'CONFIG SET protected-mode no' from the loopback interface"
            + " by connecting to Redis from the same host the server is running, however MAKE SURE Redis is not publicly"
            + " accessible from internet if you do so. Use CONFIG REWRITE to make this change permanent."
            + " 2) Alternatively you can just disable the protected mode by editing the Redis configuration file, and setting"
            + " the protected mode option to 'no', and then restarting the server."
            + " 3) If you started the server manually just for testing, restart it with the '--protected-mode no' option."
            + " 4) Set up an authentication password for the default user."
            + " NOTE: You only need to do one of the above things in order for the server to start accepting connections from"
            + " the outside.";

    private final BooleanSetting enabled;
    private final Users users;

    public ProtectedMode(Configuration configuration, Users users) {
        enabled = configuration.flag("protected-mode");
        this.users = users;
    }

    /** The image turns protected mode off, so it does not start without a password unless its operator has chosen that. */
    public static void requirePasswordOfImage(Configuration configuration, Users users) throws StartFailure {
        if (configuration.needsPassword() && users.openToAll()) {
            throw new StartFailure("This container has no password, so any host that can reach it would have full access.",
                    "Set GRANARY_PASSWORD, for example with: docker run -e GRANARY_PASSWORD=...",
                    "To allow all connections without a password, set GRANARY_ALLOW_EMPTY_PASSWORD=yes.");
        }
    }

    public boolean refuses(Channel client) {
        return enabled.value() && users.defaultUser().rules().nopass()
                && client.remoteAddress() instanceof InetSocketAddress address && !address.getAddress().isLoopbackAddress();
    }

    /** Tells a client why it is refused, and closes its connection. */
    public ChannelHandler refusal() {
        return new RefusedConnection(PROTECTED, 0);
    }
}
