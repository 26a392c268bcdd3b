package io.granary.tools.cluster;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The largest single loss that a cluster survives now: afterwards, all slots take writes again without an operator.
 *
 * @param survived {@code node}, {@code machine} and {@code zone}, as far as the cluster survives the loss of any one
 * @param text continues "Survives:": {@code the loss of any one machine}
 * @param warning the warning of {@code check}, with the next step towards surviving more; empty if the operator has nothing to improve
 */
public record Survival(List<String> survived, String text, Optional<Finding> warning) {

    /** Empty for servers without a cluster, and if no member answers. */
    public static Optional<Survival> of(Survey survey) {
        Survey members = survey.members();
        if (!survey.isCluster() || members.answering().isEmpty()) {
            return Optional.empty();
        }
        boolean whole = members.coveredSlots() == Slot.COUNT && members.primaries().stream().allMatch(NodeReport::ok);
        return Optional.of(whole ? ofWhole(members)
                : new Survival(List.of(), "no further loss for certain, until each slot has a primary that works", Optional.empty()));
    }

    private static Survival ofWhole(Survey survey) {
        List<String> survived = new ArrayList<>();
        for (FailureDomain domain : FailureDomain.values()) {
            List<String> places = survey.answering().stream().map(domain::of).distinct().toList();
            if (domain == FailureDomain.ZONE && (places.size() == 1 || places.contains(""))) {
                break;
            }
            for (String place : places) {
                Outage.Harm harm = new Outage(survey, domain, place).harm().orElse(null);
                if (harm != null) {
                    return limited(survived, " of the " + domain.word() + " " + place + ": " + harm.reason(), harm.next());
                }
            }
            survived.add(domain.word());
        }
        return new Survival(survived, lossOfAny(survived), Optional.empty());
    }

    /** @param loss the first loss that the cluster would not survive, and why */
    private static Survival limited(List<String> survived, String loss, Remedy next) {
        String text = (survived.isEmpty() ? "not the loss" : lossOfAny(survived) + ", but not") + loss;
        String sentence = "the cluster " + (survived.isEmpty() ? "does not survive the loss" + loss : "survives " + text);
        return new Survival(survived, text,
                Optional.of(new Finding(Finding.Kind.SURVIVAL_SHORT, sentence, next, List.of(), SlotSet.EMPTY)));
    }

    private static String lossOfAny(List<String> survived) {
        return "the loss of any one " + String.join(" or ", survived.size() == 1 ? survived : survived.subList(1, survived.size()));
    }

    public boolean exceeds(Survival other) {
        return survived.size() > other.survived.size();
    }

    public boolean advisesVoters() {
        return warning.filter(finding -> finding.remedy().action() == Remedy.Action.SET_VOTERS).isPresent();
    }

    public String withAdvice() {
        return warning.map(finding -> text + ". " + finding.next()).orElse(text);
    }

    /** The same for programs. */
    public Map<String, Object> facts() {
        Map<String, Object> facts = new LinkedHashMap<>();
        for (FailureDomain domain : FailureDomain.values()) {
            facts.put(domain.word(), survived.contains(domain.word()));
        }
        facts.put("text", text);
        facts.put("next", warning.map(Finding::next).orElse(""));
        return facts;
    }
}
