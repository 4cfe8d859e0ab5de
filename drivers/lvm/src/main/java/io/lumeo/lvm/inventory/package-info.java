/// Reads a host's state, and maps it to the storage model.
package io.lumeo.lvm.inventory;
