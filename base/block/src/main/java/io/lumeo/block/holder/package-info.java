/// The record of a volume's holders, and its rules. See `docs/design/holders.md`.
package io.lumeo.block.holder;
