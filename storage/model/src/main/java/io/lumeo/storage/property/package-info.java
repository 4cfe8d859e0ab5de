/// The properties of volumes and pools.
///
/// Start with [PropertyTable], which declares each of them once.
package io.lumeo.storage.property;
