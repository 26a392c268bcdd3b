package io.granary.slots.kit;

/** A server on this machine. */
public interface Listening {

    /** The port for clients. */
    int port();
}
