/// The agent as a process: signals, the watchdog, the clock and the heap.
///
/// Start with [AgentProcess].
package io.lumeo.agent.process;
