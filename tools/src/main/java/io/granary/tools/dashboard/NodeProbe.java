package io.granary.tools.dashboard;

import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.cluster.NodeProblem;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.PausedException;
import java.io.IOException;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The connection over which the dashboard asks one node. It stays open, so the node's work is only the commands. For one thread
 * at a time.
 */
final class NodeProbe {

    private final Address address;
    private final Access access;
    private final Set<Question> refused = EnumSet.noneOf(Question.class);
    private @Nullable Connection connection;

    NodeProbe(Address address, Access access) {
        this.address = address;
        this.access = access;
    }

    /**
     * Asks the questions. A question that the node refuses, because its version or the user's rights do not allow
     * it, is not asked again over this connection. Without an answer to INFO the node is of no use, and its refusal is thrown.
     */
    Map<Question, Frame> ask(Set<Question> questions) throws IOException {
        try {
            if (connection == null) {
                refused.clear();
                connection = Connection.open(address, access);
            }
            // during a pause of all commands, the reply to this question would wait for the replies to the others
            Map<Question, Frame> answers = answers(connection, questions.stream().filter(question -> question == Question.PROBLEMS));
            Frame problems = answers.get(Question.PROBLEMS);
            if (problems != null && NodeReport.holdsAllCommands(NodeProblem.parseAll(problems))) {
                throw new PausedException();
            }
            answers.putAll(answers(connection, questions.stream().filter(question -> question != Question.PROBLEMS)));
            return answers;
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    private Map<Question, Frame> answers(Connection node, Stream<Question> questions) throws IOException {
        List<Question> asked = questions.filter(question -> !refused.contains(question)).toList();
        List<Frame> replies = node.callAll(asked.stream().map(Question::command).toList());
        Map<Question, Frame> answers = new EnumMap<>(Question.class);
        for (int i = 0; i < asked.size(); i++) {
            Question question = asked.get(i);
            if (!(replies.get(i) instanceof ErrorFrame error)) {
                answers.put(question, replies.get(i));
            } else if (question == Question.INFO || ErrorText.TOO_MANY_CLIENTS.isIn(error.message())) {
                throw new ErrorReply(error.message());
            } else if (error.code().equals("ERR") || error.code().equals("NOPERM")) {
                refused.add(question);
            }
        }
        return answers;
    }

    void close() {
        Connection open = connection;
        connection = null;
        if (open != null) {
            try {
                open.close();
            } catch (IOException _) {
                // The node is gone, and with it the connection.
            }
        }
    }
}
