package io.granary.tools.cluster;

import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.resp.Frame;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Replies;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An entry of a node's reply to PROBLEMS, or one of the {@link Guesses} about a node without this command.
 *
 * @param code may be one of a later release
 * @param sinceMs when the node noticed the problem, as Unix time; 0 for a guess
 * @param nodes the other nodes that are involved
 * @param cause a clause that continues the node's address
 * @param advice the usual remedy; may be empty
 */
public record NodeProblem(
        String code, Effect effect, long sinceMs, SlotSet slots, List<String> nodes, String cause, String advice,
        Map<String, String> facts) {

    /** Reads the reply to PROBLEMS. An effect of a later release counts as a risk. */
    public static List<NodeProblem> parseAll(Frame reply) {
        return reply.items().stream().map(Replies::map).map(fields -> new NodeProblem(
                field(fields, "code").text(), effect(field(fields, "effect").text()), Long.parseLong(field(fields, "since").text()),
                slots(field(fields, "slots").text()), field(fields, "nodes").items().stream().map(Frame::text).toList(),
                field(fields, "cause").text(), field(fields, "advice").text(), Replies.texts(field(fields, "facts")))).toList();
    }

    private static Frame field(Map<String, Frame> fields, String name) {
        Frame value = fields.get(name);
        if (value == null) {
            throw new IllegalArgumentException("the reply to PROBLEMS lacks the field " + name);
        }
        return value;
    }

    private static Effect effect(String label) {
        return Arrays.stream(Effect.values()).filter(effect -> effect.label().equals(label)).findFirst().orElse(Effect.AT_RISK);
    }

    private static SlotSet slots(String ranges) {
        return ranges.isEmpty() ? SlotSet.EMPTY : SlotSet.parse(ranges);
    }

    /** What the node would report if it could. */
    static NodeProblem guess(Problem problem) {
        return new NodeProblem(problem.code().label(), problem.effect(), 0, problem.slots(), problem.nodes(), problem.cause(),
                problem.advice(), problem.allFacts());
    }

    NodeProblem in(SlotSet concerned) {
        return new NodeProblem(code, effect, sinceMs, concerned, nodes, cause, advice, facts);
    }

    /** A fact that is a number, or the other value if the node does not tell it. */
    long number(String name, long otherwise) {
        String value = facts.getOrDefault(name, "");
        return value.matches("-?\\d{1,18}") ? Long.parseLong(value) : otherwise;
    }

    /** Null if this release does not know the code. */
    @Nullable ProblemCode known() {
        return Arrays.stream(ProblemCode.values()).filter(this::is).findFirst().orElse(null);
    }

    public boolean is(ProblemCode other) {
        return code.equals(other.label());
    }

    boolean isOneOf(Set<ProblemCode> codes) {
        return codes.stream().anyMatch(this::is);
    }
}
