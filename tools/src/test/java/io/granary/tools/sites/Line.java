package io.granary.tools.sites;

import io.granary.node.simulation.Cable;
import io.granary.node.simulation.Simulation;
import java.util.List;

/** The line between two sites. It has a cable for each direction. */
public final class Line {

    private static final int USUAL_DELAY_MS = 40;

    private final Site one;
    private final Site other;
    private final Cable there = new Cable();
    private final Cable back = new Cable();
    private final List<Cable> cables = List.of(there, back);

    Line(Site one, Site other) {
        this.one = one;
        this.other = other;
        one.hosts().forEach(near -> other.hosts().forEach(far -> {
            near.route(far, there);
            far.route(near, back);
        }));
        delayMs(USUAL_DELAY_MS);
    }

    /** Half of the round trip. */
    public void delayMs(int ms) {
        cables.forEach(cable -> cable.delayMs(ms));
    }

    /** The bandwidth of each direction. */
    public void bytesPerSecond(long limit) {
        cables.forEach(cable -> cable.bytesPerSecond(limit));
    }

    public void cut() {
        cutFrom(one);
        cutFrom(other);
    }

    /** Holds back the packets that a site sends. It still receives. */
    public void cutFrom(Site site) {
        Simulation.note("the line from " + site + " is cut");
        from(site).cut(true);
    }

    public boolean isCut() {
        return cables.stream().anyMatch(Cable::isCut);
    }

    public void heal() {
        if (isCut()) {
            Simulation.note("the line is repaired");
            cables.forEach(cable -> cable.cut(false));
        }
    }

    /** Resets all connections between the sites. */
    public void reset() {
        Simulation.note("the connections of the line are reset");
        one.hosts().forEach(near -> other.hosts().forEach(far -> {
            near.resetConnectionsWith(far);
            far.resetConnectionsWith(near);
        }));
    }

    /** How many bytes a site has sent to the other one. */
    public long bytesFrom(Site site) {
        return from(site).bytes();
    }

    private Cable from(Site site) {
        return site == one ? there : back;
    }
}
