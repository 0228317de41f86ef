#ifndef BUILD_INFO_H
#define BUILD_INFO_H
// The commit that Scripts/package wrote into this program. Empty in a plain build.
const char *_Nonnull build_info_commit(void);
#endif
