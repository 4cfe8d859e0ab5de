/// Reads, writes and compares the blocks of thin volumes.
package io.lumeo.lvm.transfer;
