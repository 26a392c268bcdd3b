package io.granary.node.client;

import io.granary.node.acl.User;
import io.granary.node.config.Configuration;
import io.granary.node.config.TextSetting;
import io.granary.node.config.UserLimit;
import io.granary.node.config.UserLimitList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The users whose clients have limits on this node. */
public final class UserShares {

    private final TextSetting setting;

    /** By the names of the users. It is replaced, never changed. */
    private volatile Map<String, UserShare> shares = Map.of();

    UserShares(Configuration configuration) {
        setting = configuration.text("user-limit");
        refresh();
    }

    /** Sets what happens after a change of the limits. */
    void onChange(Runnable listener) {
        setting.onChange(() -> {
            refresh();
            listener.run();
        });
    }

    private void refresh() {
        Map<String, UserLimit> limits = UserLimitList.of(setting.raw());
        Map<String, UserShare> next = new LinkedHashMap<>();
        limits.forEach((user, limit) -> {
            UserShare share = shares.get(user);
            if (share == null) {
                share = new UserShare(limit);
            } else if (!share.limit().equals(limit)) {
                share.limit(limit);
            }
            next.put(user, share);
        });
        shares = next;
    }

    /** The share of a user, or null if the user has no limit. */
    @Nullable UserShare of(User user) {
        return shares.isEmpty() ? null : shares.get(user.name());
    }

    /** The shares of all users with a limit. */
    public Collection<UserShare> all() {
        return shares.values();
    }

    void resetCounts() {
        shares.values().forEach(UserShare::resetCounts);
    }
}
