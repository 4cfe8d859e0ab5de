/// This process: its identity, its clocks, and the progress of its threads.
package io.lumeo.common.process;
