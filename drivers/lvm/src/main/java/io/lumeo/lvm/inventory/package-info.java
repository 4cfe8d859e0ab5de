/// Reads a host's state, and maps it to the storage model.
///
/// Start with [LvmStateReader] and [LvmInventoryMapper].
package io.lumeo.lvm.inventory;
