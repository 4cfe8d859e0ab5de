/// Runs the steps of plans, and keeps backups of LVM's metadata.
package io.lumeo.lvm.execution;
