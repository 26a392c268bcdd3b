package io.granary.node.features.following.link;

import io.granary.node.network.ByteConnection;
import io.granary.node.network.Login;
import io.granary.resp.RequestEncoder;
import java.io.IOException;

/**
 * How the runner begins a connection to an owner of slots.
 *
 * @param link the name of the link
 * @param term the number of the copy
 */
record Greeting(Login login, String link, long term) {

    private static final int LINE_BYTES_MAX = 4096;

    /** Logs in, and begins to send steps. */
    void exchange(ByteConnection owner) throws IOException {
        if (!login.isEmpty()) {
            owner.send(login.request());
            String answer = owner.line(LINE_BYTES_MAX);
            if (answer.startsWith("-") && !Login.isHarmless(answer)) {
                throw StepRefusal.later(answer.substring(1));
            }
        }
        owner.send(RequestEncoder.encode("CLUSTER", "FOLLOWED", "BEGIN", link, Long.toString(term)));
        String answer = owner.line(LINE_BYTES_MAX);
        if (!answer.startsWith("+")) {
            throw StepRefusal.of(answer.substring(1));
        }
    }
}
