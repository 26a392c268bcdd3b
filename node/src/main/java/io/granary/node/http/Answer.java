package io.granary.node.http;

import io.netty.handler.codec.http.HttpResponseStatus;

/** What a request gets: a status and a text. */
record Answer(HttpResponseStatus status, String contentType, String body) {

    private static final String PLAIN = "text/plain; charset=utf-8";
    private static final String EXPOSITION = "text/plain; version=0.0.4; charset=utf-8";

    static Answer metrics(String page) {
        return new Answer(HttpResponseStatus.OK, EXPOSITION, page);
    }

    /** Status 200 if the reason is empty, else 503 with the reason. */
    static Answer verdict(String reason) {
        return reason.isEmpty() ? new Answer(HttpResponseStatus.OK, PLAIN, "ok\n")
                : new Answer(HttpResponseStatus.SERVICE_UNAVAILABLE, PLAIN, reason + '\n');
    }

    /** The same with further lines. */
    Answer plus(String lines) {
        return new Answer(status, contentType, body + lines);
    }

    static Answer refusal(HttpResponseStatus status) {
        return new Answer(status, PLAIN, status.reasonPhrase() + '\n');
    }
}
