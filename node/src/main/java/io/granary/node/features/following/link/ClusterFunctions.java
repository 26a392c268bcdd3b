package io.granary.node.features.following.link;

import static io.granary.node.config.Latin1.bytes;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.node.network.NodeConnection;
import io.granary.resp.Frame;
import io.granary.resp.Request;
import io.granary.resp.RequestEncoder;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.util.Arrays;

/** Sends the functions of the upstream, which belong to no slot, to each primary of this cluster. This is idempotent. */
final class ClusterFunctions {

    private static final byte[] REPLACE = bytes("REPLACE");

    private final LinkServices services;
    private final boolean isLeftOut;

    ClusterFunctions(LinkServices services, LeftOut leftOut) {
        this.services = services;
        isLeftOut = leftOut.hasFunctions();
    }

    /** Loads a library from the snapshot. */
    void load(NativeBytes code) throws IOException {
        send(RequestEncoder.encode(bytes("FUNCTION"), bytes("LOAD"), REPLACE, code.toArray()));
    }

    /** Repeats a change of the functions: a FUNCTION LOAD, DELETE, FLUSH or RESTORE. */
    void repeat(Request request) throws IOException {
        byte[][] words = new byte[request.count()][];
        Arrays.setAll(words, request::toBytes);
        boolean adds = request.is(1, "LOAD") || (request.is(1, "RESTORE") && words.length == 3);
        send(adds ? replacing(request, words) : RequestEncoder.encode(words));
    }

    /** The upstream has accepted the change, so there was no such function before. A retry would find one. */
    private static byte[] replacing(Request request, byte[][] words) {
        return request.is(1, "LOAD") ? RequestEncoder.encode(words[0], words[1], REPLACE, words[words.length - 1])
                : RequestEncoder.encode(words[0], words[1], words[2], REPLACE);
    }

    private void send(byte[] request) throws IOException {
        if (isLeftOut) {
            return;
        }
        for (NodeView node : services.view().get().nodes()) {
            if (node.is(NodeFlag.PRIMARY) && !node.is(NodeFlag.FAIL)) {
                try (NodeConnection connection = services.nodes().open(node)) {
                    Frame answer = connection.ask(request);
                    if (answer.isError()) {
                        services.log().warning("A function of the followed server is missing here: " + answer.text());
                    }
                }
            }
        }
    }
}
