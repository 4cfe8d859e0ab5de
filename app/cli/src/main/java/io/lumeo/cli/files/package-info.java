/// The commands and options for the files inside snapshots and backups: history, search, restore.
package io.lumeo.cli.files;
