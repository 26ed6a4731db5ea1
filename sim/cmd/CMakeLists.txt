# Every build reads the current commit, not only a run of CMake.
set(build_header ${CMAKE_CURRENT_BINARY_DIR}/build.h)
add_custom_target(build_id BYPRODUCTS ${build_header}
    COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR} -DOUT=${build_header} -DVERSION=${PROJECT_VERSION}
            -P ${CMAKE_CURRENT_SOURCE_DIR}/build.cmake)
# `quorate wal` reads a log with the same parser as a starting member.
add_library(cmd_wal STATIC cmd_wal.c wal_dir.c)
target_include_directories(cmd_wal PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(cmd_wal PUBLIC storage raft base)
foreach(shell bash zsh)
    embed(${CMAKE_CURRENT_SOURCE_DIR}/completion.${shell} completion_${shell})
endforeach()
add_executable(quorate quorate.c cmd_scenario.c cmd_new.c cmd_export.c cmd_run.c cmd_campaign.c cmd_merge.c cmd_prune.c cmd_replay.c
               replay_check.c command_warnings.c
               cmd_compare.c campaign_line.c output_files.c report_dir.c report_pages.c symptoms.c
               cmd_diff.c cmd_report.c cmd_history.c history_picture.c command.c help.c trace_printer.c saved_run.c twice.c file.c cpu_count.c
               inherited.c installed.c issue_text.c progress.c cmd_plan.c input_run.c cmd_record.c cmd_shrink.c cmd_sweep.c cmd_blame.c
               platforms.c disagreements.c cmd_explain.c topics.c platform_table.c saved_run_files.c app_options.c app_checksum.c
               app_images.c chart_inputs.c host_inputs.c input_options.c oci_bundle.c etcd_config.c known_option.c
               cmd_checkup.c checkup_inputs.c checkup_outputs.c log_files.c log_symptoms.c cmd_bugs.c bug_survey.c
               campaign_command.c runbook_command.c ci_reports.c
               cmd_test.c suite_file.c suite_open.c suite_run.c suite_outputs.c suite_entry.c working_directory.c
               cmd_completion.c candidates.c certificate_date.c ${embedded}
               cmd_self_check.c self_checks.c cmd_runbook.c runbook_scenario.c runbook_states.c)
add_dependencies(quorate build_id)
quorate_optimise(quorate)
target_include_directories(quorate PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(quorate PRIVATE etcd_bugs responses campaign comparison runbook plan checkup settings clients shrink runner report scenario resultdb cmd_wal server simulated ctl base
                      certificates manifest PkgConfig::JSON_C)
