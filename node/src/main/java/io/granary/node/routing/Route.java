package io.granary.node.routing;

import io.granary.gossip.NodeView;

/** Where a request runs, or why it runs on no node. */
public sealed interface Route {

    /** On this node, in the slot. */
    record Here(int slot) implements Route {
        @Override
        public String error(Addressing client) {
            throw new IllegalStateException("slot " + slot + " is served here");
        }
    }

    /** The slot has another owner: MOVED. */
    record Moved(int slot, NodeView owner) implements Route {
        @Override
        public String error(Addressing client) {
            return "MOVED " + slot + " " + client.address(owner);
        }
    }

    /** The slot is migrating to another node, which runs this request: ASK. */
    record Ask(int slot, NodeView target) implements Route {
        @Override
        public String error(Addressing client) {
            return "ASK " + slot + " " + client.address(target);
        }
    }

    /** No node runs the request: its keys belong to several slots. */
    record CrossSlot() implements Route {
        @Override
        public String error(Addressing client) {
            return "CROSSSLOT Keys in request don't hash to the same slot";
        }
    }

    /** No node runs the request at present: its slot is migrating, and its keys are on both nodes. */
    record TryAgain() implements Route {
        @Override
        public String error(Addressing client) {
            return "TRYAGAIN Multiple keys request during rehashing of slot";
        }
    }

    /** No node runs the write at present: the move of its slot was interrupted, and both nodes may have its keys. */
    record Interrupted() implements Route {
        public static final String REASON = "The move of this slot was interrupted. Its keys can change again when they have moved";

        @Override
        public String error(Addressing client) {
            return "TRYAGAIN " + REASON;
        }
    }

    /** No node runs the request at present: one of its keys is missing here, and may be about to return from another node. */
    record Returning() implements Route {
        public static final String REASON = "Keys of this slot are still on another node. If this persists, run 'granary fix'";

        @Override
        public String error(Addressing client) {
            return "TRYAGAIN " + REASON;
        }
    }

    /** No node runs the request: the slot has no owner, or the cluster is down. */
    record Down(String text) implements Route {
        public static final Down UNBOUND = new Down("CLUSTERDOWN Hash slot not served");
        public static final Down CLUSTER = new Down("CLUSTERDOWN The cluster is down");
        public static final Down READ_ONLY = new Down("CLUSTERDOWN The cluster is down and only accepts read commands");

        @Override
        public String error(Addressing client) {
            return text;
        }
    }

    /** The error that redirects a client, in the form that clients parse. */
    String error(Addressing client);
}
