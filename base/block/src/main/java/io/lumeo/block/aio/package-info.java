/// Asynchronous I/O: event loops that serve sockets and submit to disks, and the buffers that they
/// use. Start with [io.lumeo.block.aio.IoLoop].
package io.lumeo.block.aio;
