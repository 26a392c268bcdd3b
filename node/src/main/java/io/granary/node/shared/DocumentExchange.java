package io.granary.node.shared;

import io.granary.gossip.NodeId;
import io.granary.node.network.NodeConnection;
import io.granary.node.shared.ClusterKeys.Key;
import io.granary.resp.Frame;
import io.granary.resp.RequestEncoder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Gets the document of another node. The bus may be open, so the other node may be a stranger. Its document counts only if it proves
 * that it knows the present password. It learns the present password only if it proves that it knows a former one.
 */
final class DocumentExchange {

    private static final byte[] NOTHING = {};

    private final NodeConnection peer;
    private final NodeId id;
    private final ClusterKeys keys;

    /** @param id the other node, as the bus names it */
    DocumentExchange(NodeConnection peer, NodeId id, ClusterKeys keys) {
        this.peer = peer;
        this.id = id;
        this.keys = keys;
    }

    /** Merges the document of the other node with that of this node. Returns false if the other node only knows a former password. */
    boolean run(SharedState state) throws IOException {
        if (keys.isOpen() && peer.ask(RequestEncoder.encode("CLUSTER", "SHARED")) instanceof Frame.Bulk document) {
            state.merge(parse(document.bytes()));
            return true;
        }
        List<Key> known = keys.known();
        for (Key key : known) {
            byte[] content = ask(key, NOTHING);
            if (content != null) {
                SharedDocument theirs = parse(content);
                if (!key.former()) {
                    state.merge(theirs);
                }
                bringPasswords(key, theirs, keys.passwords(state.document()));
                return !key.former();
            }
        }
        throw new IOException(known.stream().allMatch(key -> key.former() || key.password().isEmpty())
                ? "this node needs the password of the cluster (masterauth)"
                : "it has not proven that it knows the password of this node (masterauth)");
    }

    /**
     * Brings the other node the latest passwords if it has older ones. It cannot get them itself, because the other nodes do not accept its
     * passwords any more. It then gets everything else.
     */
    private void bringPasswords(Key key, SharedDocument theirs, SharedDocument passwords) throws IOException {
        if (!theirs.merge(passwords).version().equals(theirs.version()) && ask(key, DocumentText.of(passwords)) == null) {
            throw new IOException("it has not accepted the new password");
        }
    }

    /** Sends a request and returns the content of its reply; null if one of the nodes does not know the password. */
    private byte @Nullable [] ask(Key key, byte[] content) throws IOException {
        byte[] secret = key.secret();
        if (secret == null) {
            return null;
        }
        byte[] request = Seal.ofRequest(secret, id).close(content);
        Frame answer = peer.ask(RequestEncoder.encode(
                "CLUSTER".getBytes(StandardCharsets.US_ASCII), "EXCHANGE".getBytes(StandardCharsets.US_ASCII),
                key.user().getBytes(StandardCharsets.ISO_8859_1), request));
        return answer instanceof Frame.Bulk sealed ? Seal.ofReply(secret, id, request).open(sealed.bytes()) : null;
    }

    private static SharedDocument parse(byte[] text) throws IOException {
        try {
            return DocumentText.parse(text);
        } catch (MalformedDocumentException problem) {
            throw new IOException("its document cannot be used: " + problem.getMessage(), problem);
        }
    }
}
