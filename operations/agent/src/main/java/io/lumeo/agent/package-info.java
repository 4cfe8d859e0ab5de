/// The agent: a daemon that executes policy decisions, records them, and feeds monitoring.
@NullMarked
package io.lumeo.agent;

import org.jspecify.annotations.NullMarked;
