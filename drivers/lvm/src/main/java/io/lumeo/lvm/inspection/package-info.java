/// Checks of the file systems and files in a snapshot.
package io.lumeo.lvm.inspection;
