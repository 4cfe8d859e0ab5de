/// The agent as a process: signals, the watchdog, clock jumps and the heap.
package io.lumeo.agent.process;
