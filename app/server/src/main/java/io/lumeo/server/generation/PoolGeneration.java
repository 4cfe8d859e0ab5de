package io.lumeo.server.generation;

/// A point in the history of a pool's content.
///
/// @param session the random ID of one run of a server
/// @param number grows within the session, after writes
/// @param isFinal whether the server has stopped, so that the session has no later writes
record PoolGeneration(long session, long number, boolean isFinal) {
  PoolGeneration next(boolean endsSession) {
    return new PoolGeneration(session, number + 1, endsSession);
  }
}
