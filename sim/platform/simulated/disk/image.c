/* Images of whole disks. A scenario saves the disk of one member, to start another member with a
 * copy of it. */
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "impl.h"

struct image_node {
    char *name;
    bool hides_original;
    bool is_removed; /* only the name is left, which hides its original */
    char *origin;
    bool is_directory;
    struct disk_attributes attributes;
    uint64_t size;
    size_t len;
    uint8_t *bytes; /* the first `len` bytes of a file; the others are zeros */
    struct span *extents;
    size_t extent_count;
    struct image_node **below;
    size_t count;
};

struct disk_image {
    struct mem *mem;
    struct image_node *root;
};

static struct image_node *save_node(struct mem *mem, const char *name, const struct inode *inode)
{
    struct image_node *node = mem_zalloc(mem, 1, sizeof(*node));
    node->name = text_copy(mem, name);
    if (inode == NULL) {
        node->is_removed = true;
        return node;
    }
    if (inode->origin != NULL) {
        node->origin = text_copy(mem, inode->origin);
    }
    node->is_directory = inode->is_directory;
    node->attributes = inode->attributes;
    if (!inode->is_directory) {
        node->size = inode->size;
        node->len = (size_t)inode_data_end(inode);
        node->bytes = mem_alloc(mem, node->len);
        size_t got = inode_read(inode, 0, node->bytes, node->len);
        ASSERT(got == node->len);
        node->extent_count = inode->extents.count;
        node->extents = mem_zalloc(mem, node->extent_count + 1, sizeof(node->extents[0]));
        for (size_t i = 0; i < node->extent_count; i++) {
            node->extents[i] = inode->extents.items[i];
        }
        return node;
    }
    node->below = mem_alloc(mem, (inode->entry_count + 1) * sizeof(struct image_node *));
    for (size_t i = 0; i < inode->entry_count; i++) {
        const struct entry *entry = inode->entries[i];
        if (entry->now != NULL || entry->hides_original) {
            node->below[node->count] = save_node(mem, entry->name, entry->now);
            node->below[node->count++]->hides_original = entry->hides_original;
        }
    }
    return node;
}

struct disk_image *disk_save(struct disk *disk)
{
    struct disk_image *image = mem_zalloc(disk->mem, 1, sizeof(*image));
    image->mem = disk->mem;
    image->root = save_node(disk->mem, "", disk->root);
    return image;
}

static void free_node(struct mem *mem, struct image_node *node)
{
    for (size_t i = 0; i < node->count; i++) {
        free_node(mem, node->below[i]);
    }
    mem_free(mem, node->below);
    mem_free(mem, node->bytes);
    mem_free(mem, node->extents);
    mem_free(mem, node->origin);
    mem_free(mem, node->name);
    mem_free(mem, node);
}

void disk_image_free(struct disk_image *image)
{
    if (image != NULL) {
        free_node(image->mem, image->root);
        mem_free(image->mem, image);
    }
}

static void load_node(struct disk *disk, struct inode *dir, const struct image_node *node)
{
    for (size_t i = 0; i < node->count; i++) {
        const struct image_node *from = node->below[i];
        names_entry(dir, from->name, true)->hides_original = from->hides_original;
        if (from->is_removed) {
            continue;
        }
        struct inode *inode = inode_new(disk, from->is_directory);
        inode_set_origin(inode, from->origin);
        inode->attributes = from->attributes;
        names_add_durable(dir, from->name, inode);
        for (size_t k = 0; k < from->extent_count; k++) {
            const struct span blocks = from->extents[k];
            blocks_add(inode, blocks.from * PAGE_BYTES, (blocks.to - blocks.from) * PAGE_BYTES);
        }
        if (from->is_directory) {
            load_node(disk, inode, from);
        } else if (from->size > 0) {
            platter_write(inode, 0, from->bytes, from->len);
            inode->durable_size = from->size;
            inode_set_size(inode, from->size);
        }
    }
}

void disk_put(struct disk *disk, const char *name, struct slice bytes)
{
    struct inode *file = names_find(disk, name);
    if (file == NULL) {
        file = inode_new(disk, false);
        names_add_durable(disk->root, name, file);
    }
    inode_clear(file);
    if (bytes.len > 0) {
        platter_write(file, 0, bytes.ptr, bytes.len);
        blocks_add(file, 0, bytes.len);
        inode_set_size(file, bytes.len);
    }
}

void disk_wipe(struct disk *disk)
{
    ASSERT(list_empty(&disk->outstanding) && list_empty(&disk->waiting));
    ASSERT(list_empty(&disk->handles));
    names_forget(disk);
    binds_clear(disk);
    names_clear(disk->root);
}

void disk_load(struct disk *disk, const struct disk_image *image)
{
    disk_wipe(disk);
    load_node(disk, disk->root, image->root);
}
