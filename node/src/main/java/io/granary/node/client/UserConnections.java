package io.granary.node.client;

import io.granary.node.acl.AllowedChannels;
import io.granary.node.acl.User;
import io.granary.node.acl.UserListener;

/** Closes connections that are no longer allowed after a change of users. */
public final class UserConnections implements UserListener {

    private final ClientRegistry registry;

    public UserConnections(ClientRegistry registry) {
        this.registry = registry;
    }

    @Override
    public void deleted(User user) {
        registry.matching(session -> session.user() == user).forEach(this::end);
    }

    /** Checks each client on its own event loop, because only that event loop knows the client's subscriptions. */
    @Override
    public void channelsLost(User user, AllowedChannels left) {
        for (ClientSession session : registry.all()) {
            if (session.user() == user && session.subscribed()) {
                session.onLoop(() -> {
                    Subscriptions subscriptions = session.subscriptions();
                    if (session.user() == user && subscriptions != null && !subscriptions.allowedBy(left)) {
                        end(session);
                    }
                });
            }
        }
    }

    /** Closes the connection. A client that has made the change itself gets its reply first. */
    private void end(ClientSession session) {
        if (session.isRunning()) {
            session.closeAfterReply();
        } else {
            session.close();
        }
    }
}
