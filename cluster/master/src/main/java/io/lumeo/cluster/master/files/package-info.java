/// Requests about files, and their garbage collection.
package io.lumeo.cluster.master.files;
