/// The agent as a process: signals, the watchdog, the clock and the heap.
package io.lumeo.agent.process;
