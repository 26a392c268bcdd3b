package io.granary.node.client;

import io.granary.resp.ReplyWriter;

/** Writes the fields of a map in a reply. */
public final class ReplyFields {

    private ReplyFields() {}

    public static void field(ReplyWriter reply, String name, String value) {
        reply.bulk(name);
        reply.bulk(value);
    }

    public static void field(ReplyWriter reply, String name, long value) {
        reply.bulk(name);
        reply.integer(value);
    }
}
