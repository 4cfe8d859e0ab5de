/// The agent: a daemon that executes policy decisions, records them, and feeds monitoring.
///
/// Start with [Agent].
@NullMarked
package io.lumeo.agent;

import org.jspecify.annotations.NullMarked;
