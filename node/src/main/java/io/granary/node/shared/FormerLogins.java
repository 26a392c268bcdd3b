package io.granary.node.shared;

import io.granary.node.network.Login;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * With what the nodes have logged in to each other before, as the entry of {@code masterauth} in the shared document remembers it.
 *
 * <p>When an operator changes the passwords on one node, the other nodes still have the old ones and the changed node does not accept it
 * any more. The changed node can prove to them that it knows the old password, and bring them the new one. This also works for a node that
 * was away meanwhile.
 */
final class FormerLogins {

    private static final int FORMER_MAX = 5;

    private FormerLogins() {}

    /** The former logins in the entry of {@code masterauth}, the latest first. */
    static List<Login> in(@Nullable SharedEntry entry) {
        List<Login> former = new ArrayList<>();
        for (int i = 1; entry != null && i + 1 < entry.content().size(); i += 2) {
            former.add(new Login(entry.content().get(i), entry.content().get(i + 1)));
        }
        return former;
    }

    /** The former logins that a node can prove. An empty password proves nothing: any host can claim to have none. */
    static List<Login> provable(SharedDocument document) {
        return in(document.find(SharedKind.SETTING, SharedSettings.PASSWORD)).stream().filter(former -> !former.isEmpty()).toList();
    }

    /** The content of the entry of {@code masterauth}: its value, then users and passwords in turn. */
    static List<String> content(Login present, List<Login> former) {
        List<String> content = new ArrayList<>(List.of(present.password()));
        Login current = present.withoutFallback();
        former.stream().map(Login::withoutFallback).distinct().filter(login -> !login.equals(current)).limit(FORMER_MAX).forEach(login -> {
            content.add(login.user());
            content.add(login.password());
        });
        return content;
    }
}
