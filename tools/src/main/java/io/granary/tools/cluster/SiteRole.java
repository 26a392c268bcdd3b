package io.granary.tools.cluster;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The part that a cluster has in a pair of sites, as INFO shows it.
 *
 * @param state {@code active}, {@code unconfirmed}, {@code standby} or {@code closed}
 * @param other the address of the other site
 * @param otherState the state of that site, {@code silent}, or {@code none} if it is not in the pair; empty if that is not known
 * @param completeUpToMs up to which Unix time a standby has all writes; 0 if it has no complete copy, and -1 if that is not known
 */
public record SiteRole(String state, long epoch, String other, String otherState, long completeUpToMs) {

    /** Empty if the node belongs to no pair, or has not answered. */
    public static Optional<SiteRole> of(NodeReport node) {
        InfoText info = node.info();
        return info.text("site_state").isEmpty()
                ? Optional.empty() : Optional.of(new SiteRole(info.text("site_state"), info.number("site_epoch"),
                        info.text("site_other"), info.text("site_other_state"), info.number("following_complete_up_to_ms")));
    }

    /** The role in the latest epoch. Only the owner of slot 0 knows about the other site, and how complete a standby is. */
    public static Optional<SiteRole> of(Survey survey) {
        return survey.answering().stream().flatMap(node -> of(node).stream()).max(
                Comparator.comparingLong(SiteRole::epoch).thenComparing(role -> !role.otherState.isEmpty()));
    }

    public boolean isStandby() {
        return state.equals("standby");
    }

    public boolean isClosed() {
        return state.equals("closed");
    }

    /** Why the site neither accepts writes nor gets those of the other site; empty if it does one of these. */
    public Optional<String> refusal() {
        return switch (state) {
            case "closed" -> Optional.of("closed in favour of " + other + ", so its data may be old");
            case "unconfirmed" -> Optional.of("waits until it knows that " + other + " has not taken over");
            default -> Optional.empty();
        };
    }

    /** The same for programs. */
    public Map<String, Object> facts() {
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("state", state);
        facts.put("epoch", epoch);
        facts.put("other", other);
        if (!otherState.isEmpty()) {
            facts.put("otherState", otherState);
        }
        if (completeUpToMs >= 0) {
            facts.put("completeUpTo", completeUpToMs);
        }
        return facts;
    }
}
