package io.granary.node.network;

import io.granary.node.replay.StreamFollower;

/** The receiver of a stream that consists of the changes of another node. */
public interface StreamSource extends StreamFollower, StreamReceiver {}
