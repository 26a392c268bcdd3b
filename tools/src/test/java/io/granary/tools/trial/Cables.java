package io.granary.tools.trial;

import java.util.Collection;

/** The links between the nodes of a trial, which can fail in each direction. A node is named by its index in the cluster. */
interface Cables {

    /** From now on, the nodes {@code to} receive nothing from the nodes {@code from}. */
    void cut(Collection<Integer> from, Collection<Integer> to);

    /** From now on, bytes from the nodes {@code from} to the nodes {@code to} are delayed until the network heals. */
    void hold(Collection<Integer> from, Collection<Integer> to);

    /** Lets all nodes reach each other again. */
    void heal();
}
