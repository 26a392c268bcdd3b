package io.granary.node.client;

/** Tells how many bytes of a session's replies have reached its client. Only the event loop of the connection uses it. */
public interface Receipts {

    /** The bytes that are known to have arrived. */
    long received();

    /** Whether {@link #received} will not grow any more. */
    boolean isFinal();

    /** Updates {@link #received}. Returns true if another node was asked, so that the update follows later. */
    boolean look();

    /** Notes that the socket may have taken further replies. */
    void flushed();

    /** Notes that the peer has closed its side of the connection. */
    void inputEnded();

    /** Notes that the connection has failed, and is about to be closed. */
    void failed();

    /** Notes that the connection is closed. */
    void closed();
}
