package io.granary.node.routing;

import io.granary.node.config.ChoiceSetting;
import io.granary.node.config.Configuration;
import io.granary.node.config.EndpointRules;
import io.granary.node.config.TextSetting;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the address of a node that each client is told. The first {@code cluster-endpoint-rule} that matches the client's
 * network decides, else {@code cluster-preferred-endpoint-type}.
 *
 * <p>Some clusters are reached in two ways at once, for example from inside a container network and through its published
 * ports. No single address of a node serves both kinds of clients.
 */
public final class Endpoints {

    private final ChoiceSetting preferred;
    private final TextSetting ruleText;
    private volatile List<EndpointRules.Rule> rules;

    public Endpoints(Configuration configuration) {
        preferred = configuration.choice("cluster-preferred-endpoint-type");
        ruleText = configuration.text("cluster-endpoint-rule");
        ruleText.onChange(this::refresh);
        refresh();
    }

    private void refresh() {
        rules = EndpointRules.of(ruleText.value());
    }

    /** Returns what the client is told. {@code client} is null if the client has no address. */
    public Addressing of(@Nullable InetAddress client, boolean tls) {
        PreferredEndpoint ruled = ruled(client);
        return new Addressing(ruled != null ? ruled : PreferredEndpoint.of(preferred.value()), client instanceof Inet6Address, tls);
    }

    /**
     * Whether CLUSTER NODES shows host names to the client. Redis always shows them, and some clients prefer them to the
     * address, whatever the preferred type is. So the rule {@code ip} for a client's network hides them.
     */
    public boolean showsHostnames(@Nullable InetAddress client) {
        return ruled(client) != PreferredEndpoint.IP;
    }

    private @Nullable PreferredEndpoint ruled(@Nullable InetAddress client) {
        List<EndpointRules.Rule> current = rules;
        if (client != null) {
            for (EndpointRules.Rule rule : current) {
                if (rule.has(client)) {
                    return PreferredEndpoint.of(rule.endpoint());
                }
            }
        }
        return null;
    }
}
