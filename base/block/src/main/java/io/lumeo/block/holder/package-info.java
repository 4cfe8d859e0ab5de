/// The record of a volume's holders, and its rules. See `docs/design/holders.md`.
///
/// Start with [VolumeHolders].
package io.lumeo.block.holder;
