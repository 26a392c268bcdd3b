package io.granary.node.dispatch;

import io.granary.resp.Frame;

/** Runs commands that the node itself makes, while the lock of their slot is held. */
public interface InternalCommands {

    /** Runs a command on keys of the locked slot. Returns its reply, which may be an error. */
    Frame run(byte[]... arguments);
}
