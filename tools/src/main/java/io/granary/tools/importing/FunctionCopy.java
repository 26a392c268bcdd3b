package io.granary.tools.importing;

import io.granary.resp.Frame;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.client.Replies;
import io.granary.tools.cluster.Links;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Copies the libraries of functions of a server to all primaries of a cluster. The server keeps them. */
final class FunctionCopy {

    private final Connection source;
    private final Links cluster;
    private final boolean replace;
    private final List<String> copied = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();

    /** @param replace whether to replace libraries of the cluster that have the same name */
    FunctionCopy(Connection source, Links cluster, boolean replace) {
        this.source = source;
        this.cluster = cluster;
        this.replace = replace;
    }

    void run(List<Address> primaries) throws IOException {
        for (Frame library : libraries()) {
            String name = field(library, "library_name").text();
            Frame.Bulk code = (Frame.Bulk) field(library, "library_code");
            try {
                for (Address primary : primaries) {
                    load(primary, name, code);
                }
                copied.add(name);
            } catch (ErrorReply refusal) {
                problems.add("the library of functions " + name + " is not in the cluster: " + refusal.getMessage()
                        + (refusal.says(ErrorText.NAME_TAKEN) ? "; --replace overwrites the one that is there" : ""));
            }
        }
    }

    /** The libraries of the server. A server before Redis 7 has none. */
    private List<Frame> libraries() throws IOException {
        try {
            return source.call("FUNCTION", "LIST", "WITHCODE").items();
        } catch (ErrorReply refusal) {
            if (!refusal.says(ErrorText.UNKNOWN_COMMAND)) {
                problems.add("the server does not tell its functions: " + refusal.getMessage());
            }
            return List.of();
        }
    }

    /** Loads a library unless the primary has it already, for example from an interrupted import. */
    private void load(Address primary, String name, Frame.Bulk code) throws IOException {
        for (Frame known : cluster.call(primary, "FUNCTION", "LIST", "LIBRARYNAME", name, "WITHCODE").items()) {
            if (field(known, "library_code").equals(code)) {
                return;
            }
        }
        List<Object> request = new ArrayList<>(List.of("FUNCTION", "LOAD"));
        if (replace) {
            request.add("REPLACE");
        }
        request.add(code.bytes());
        cluster.call(primary, request.toArray());
    }

    /** A field of a reply that consists of names and values in turn. */
    private static Frame field(Frame reply, String name) {
        Frame value = Replies.map(reply).get(name);
        if (value == null) {
            throw new IllegalArgumentException("a library without " + name);
        }
        return value;
    }

    /** The names of the libraries that the cluster has now. */
    List<String> copied() {
        return copied;
    }

    /** The libraries that were not copied, with the reason. */
    List<String> problems() {
        return problems;
    }
}
