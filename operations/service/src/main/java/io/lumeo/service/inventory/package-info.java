/// Lists and describes hosts, pools, volumes and their exports.
///
/// Start with [InventoryService] and [VolumeLister].
package io.lumeo.service.inventory;
