/// All of Lumeo's native calls: Linux system calls, the FUSE device and ISA-L.
///
/// Start with [LinuxSyscalls].
package io.lumeo.block.linux;
